"""The pod network Calico (docs/calico.md).

It comes from upstream's pinned manifests, and is removed when Cilium connects all pods.
"""
