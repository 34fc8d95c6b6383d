# vCluster's own chart, with the settings of values.yaml and the objects in templates/.
# Its version chooses all images, and the friend's version of Kubernetes.
apiVersion: v2
name: friend
version: 1.0.0
dependencies:
  - {name: vcluster, repository: https://charts.loft.sh, version: 0.36.1}
