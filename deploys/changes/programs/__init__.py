"""The program config-record. It needs only python3-minimal, which lacks json and dataclasses."""
