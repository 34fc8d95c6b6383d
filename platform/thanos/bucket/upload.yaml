# Prometheus must not merge its blocks itself: https://thanos.io/tip/components/sidecar.md/
- {op: test, path: /spec/template/spec/containers/0/name, value: prometheus}
- {op: add, path: /spec/template/spec/containers/0/args/-, value: --storage.tsdb.min-block-duration=2h}
- {op: add, path: /spec/template/spec/containers/0/args/-, value: --storage.tsdb.max-block-duration=2h}
- {op: test, path: /spec/template/spec/containers/1/name, value: thanos}
- {op: add, path: /spec/template/spec/containers/1/args/-, value: --tsdb.path=/prometheus/data}
- {op: add, path: /spec/template/spec/containers/1/args/-, value: --objstore.config-file=/etc/bucket/bucket.yaml}
- op: add
  path: /spec/template/spec/containers/1/volumeMounts
  value:
    - {name: data, mountPath: /prometheus}
    - {name: bucket, mountPath: /etc/bucket}
- op: add
  path: /spec/template/spec/volumes/-
  value: {name: bucket, secret: {secretName: bucket}}
