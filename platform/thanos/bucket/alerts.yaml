groups:
  - name: thanos
    rules:
      - alert: BucketFails
        expr: sum by (pod) (increase(thanos_objstore_bucket_operation_failures_total{namespace="prometheus"}[15m])) > 0
        for: 30m
        annotations: {summary: "{{ $labels.pod }} can't use Thanos' bucket. Run: kubectl -n prometheus logs {{ $labels.pod }} --all-containers"}
      - alert: CompactorHalted
        expr: thanos_compact_halted{namespace="prometheus"} == 1
        annotations: {summary: "Thanos' compactor has stopped, so the bucket grows. Run: kubectl -n prometheus logs {{ $labels.pod }}"}
