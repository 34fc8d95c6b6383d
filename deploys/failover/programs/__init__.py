"""What runs on the control planes. It uses the probe, the clients and the votes of fencing."""
