scenario: "`preset: auto` rolls back a bad version when an OpenTelemetry Collector exports the metrics with its own pod labels"
source: https://github.com/openshift/openshift-docs/pull/64716
base: [deployment, service, httproute, auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
relabel:
  - { source_labels: [__name__], regex: http_requests_total, action: drop }
  - { source_labels: [__name__], regex: http_request_duration_seconds_(.*), target_label: __name__, replacement: http_server_duration_milliseconds_$1 }
  - { source_labels: [code], target_label: http_status_code }
  - { source_labels: [pod], target_label: k8s_pod_name }
  - { source_labels: [namespace], target_label: k8s_namespace_name }
  - { regex: code|status|pod|namespace, action: labeldrop }
skipAudit: { counts: relabelling renames seconds to milliseconds without converting them }
users: httproute/web
ends: rolled-back metric-failed
rules: [preset-auto-selected]
