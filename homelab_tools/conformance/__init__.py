"""Run Kubernetes' own conformance tests, upstream's `e2e.test`, against a cluster."""
