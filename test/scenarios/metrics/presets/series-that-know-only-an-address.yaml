scenario: "`preset: auto` is rejected when the series have an instance address but no pod label"
source: https://github.com/oliver006/redis_exporter/pull/344
base: [deployment, service, httproute, auto-metrics]
relabel:
  - source_labels:
      - pod
    regex: .*-(.*)
    target_label: instance
    replacement: ip-$1:8080
  - target_label: job
    replacement: kubernetes-service-endpoints
  - regex: pod|kubernetes_pod_name|namespace|pod_template_hash|version
    action: labeldrop
users: httproute/web
ends: rejected metric-not-found
rules: [preset-no-data]
shows: [pod, label]
