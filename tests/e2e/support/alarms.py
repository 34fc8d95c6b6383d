"""Watch for an alarm of fast failover about any node."""

import time
from contextlib import contextmanager

from deploys.failover.documents import SERVICE
from homelab.artefacts.images import HEALTH, locked_image
from tests.e2e.support.storage import Storage

# Each node has a pod that an alarm would take out.
EVERYWHERE = """\
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: everywhere}
spec:
  selector: {matchLabels: {app: everywhere}}
  template:
    metadata: {labels: {app: everywhere}}
    spec:
      terminationGracePeriodSeconds: 1
      tolerations: [{operator: Exists}]
      containers: [{name: idle, image: IMAGE, command: [sleep, "86400"]}]
---
apiVersion: v1
kind: Service
metadata: {name: everywhere}
spec: {selector: {app: everywhere}, ports: [{port: 80}]}
"""


@contextmanager
def no_pod_leaves_its_service(rig):
    lab = Storage(rig)
    lab.apply(EVERYWHERE.replace("IMAGE", locked_image(rig.site, HEALTH).reference))
    ready = "get daemonset everywhere -o jsonpath={.status.numberReady}"
    lab.wait_for(ready, str(len(rig.nodes)))
    since = f"@{time.time():.0f}"
    yield
    for plane in rig.control_planes:
        assert rig.root(plane, f"systemctl is-active {SERVICE}").strip() == "active"
        assert "is silent" not in rig.root(plane, f"journalctl -u {SERVICE} -S {since}")
    lab.kubectl("delete daemonset,service everywhere")
