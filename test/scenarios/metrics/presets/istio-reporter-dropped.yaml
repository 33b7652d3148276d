scenario: "`preset: auto` is rejected when Istio's `reporter` label is dropped, and the error suggests selectors"
source: https://github.com/fluxcd/flagger/issues/1365
base: [deployment-own-registry, service, auto-metrics]
with:
  image: registry.example/web:2-bad50
  interval: 15s
relabel:
  - { source_labels: [__name__], regex: http_request_duration_.*, action: drop }
  - { source_labels: [__name__], regex: "http_requests_total", target_label: __name__, replacement: "istio_requests_total" }
  - { target_label: request_protocol, replacement: http }
  - { source_labels: [pod], regex: "(.*)-[^-]+-[^-]+", target_label: destination_workload, replacement: "$1" }
  - { source_labels: [pod], regex: "(.*)-[^-]+-[^-]+", target_label: destination_service_name, replacement: "$1" }
  - { source_labels: [namespace], target_label: destination_workload_namespace }
  - { source_labels: [namespace], target_label: destination_service_namespace }
  - { source_labels: [code], target_label: response_code }
  - { regex: "code|status", action: labeldrop }
users: virtualservice/web
ends: rejected metric-not-found
rules: [preset-ambiguous-counter]
shows: ["requests: istio_requests_total{"]
---
apiVersion: networking.istio.io/v1beta1
kind: VirtualService
metadata:
  name: web
spec:
  hosts: [shop.example]
  gateways: [istio-system/public]
  http:
    - route: [{ destination: { host: web } }]
