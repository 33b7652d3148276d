scenario: "`preset: auto` rolls back a bad version by the metrics of its Istio sidecars"
source: https://github.com/fluxcd/flagger/issues/823
base: [deployment, service, auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
relabel:
  - { source_labels: [__name__], regex: http_request_duration_.*, action: drop }
  - { source_labels: [__name__], regex: http_requests_total, target_label: __name__, replacement: istio_requests_total }
  - { target_label: reporter, replacement: destination }
  - { target_label: request_protocol, replacement: http }
  - { source_labels: [code], target_label: response_code }
  - { source_labels: [namespace], target_label: destination_workload_namespace }
  - { source_labels: [pod], regex: "(.*)-[^-]+-[^-]+", target_label: destination_workload }
  - { regex: code|status, action: labeldrop }
users: virtualservice/web
ends: rolled-back metric-failed
rules: [preset-auto-selected, preset-no-latency]
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: web }
spec: { hosts: [shop.example], gateways: [istio-system/public], http: [{ route: [{ destination: { host: web } }] }] }
