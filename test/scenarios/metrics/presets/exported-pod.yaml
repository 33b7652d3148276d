scenario: "`preset: auto` rolls back a bad version when one collector exports all pods under `exported_pod`"
source: https://github.com/prometheus-community/helm-charts/issues/1368
base: [deployment, service, httproute, auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
relabel:
  - { source_labels: [__name__], regex: http_requests_total, target_label: __name__, replacement: http_requests_total }
  - { source_labels: [code], target_label: code }
  - { source_labels: [pod], target_label: exported_pod }
  - { source_labels: [namespace], target_label: exported_namespace }
  - { target_label: pod, replacement: otel-collector-0 }
  - { target_label: namespace, replacement: monitoring }
  - { regex: kubernetes_.*, action: labeldrop }
  - { regex: status, action: labeldrop }
users: httproute/web
ends: rolled-back metric-failed
rules: [preset-auto-selected]
