"""Fast failover: a silent node's pods leave their Services (docs/applications/failover.md)."""
