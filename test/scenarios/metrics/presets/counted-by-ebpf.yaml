scenario: "`preset: auto` rolls back a slow version by an eBPF agent's metrics, which have their own pod labels"
source: https://github.com/grafana/beyla/pull/203
base: [deployment-own-registry, service-unnamed-port, httproute, auto-metrics]
with:
  image: registry.example/web:2-slow900
  interval: "10s"
relabel:
  - { source_labels: [__name__], regex: "http_requests_total", action: drop }
  - { source_labels: [__name__], regex: "http_request_duration_seconds_(.*)", target_label: __name__, replacement: "http_server_duration_seconds_$1" }
  - { source_labels: [code], target_label: http_status_code }
  - { source_labels: [pod], target_label: k8s_pod_name }
  - { source_labels: [namespace], target_label: k8s_namespace_name }
  - { regex: "pod|namespace|kubernetes_.*|pod_template_hash|app|version|code|status", action: labeldrop }
users: httproute/web
ends: rolled-back metric-failed
rules: [preset-auto-selected]
