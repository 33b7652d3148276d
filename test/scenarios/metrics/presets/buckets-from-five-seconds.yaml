scenario: "`bound: 500ms` is rejected when the histogram's first bucket ends at five seconds"
source: https://github.com/stacklok/toolhive/issues/3680
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  image: registry.example/web:2-slow900
  metrics: |
    - name: latency
      histogram: web_request_duration_seconds_bucket{namespace="{{namespace}}", pod=~"{{pods}}"}
      bound: 500ms
relabel:
  - { source_labels: [__name__], regex: "http_request_duration_seconds_(.*)", target_label: __name__, replacement: "web_request_duration_seconds_$1" }
  - { source_labels: [le], regex: "0\\..*|1|2\\.5", action: drop }
users: httproute/web
ends: rejected metric-invalid
rules: [histogram-unknown-bound]
shows: [bound, latency]
