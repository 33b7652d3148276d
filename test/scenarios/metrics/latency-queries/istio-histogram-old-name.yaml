scenario: a quantile on Istio's old histogram in seconds is rejected, and the error suggests the one in milliseconds
source: https://github.com/fluxcd/flagger/pull/1018
base: [deployment-own-registry, service]
with:
  metrics: |
    - name: request-duration
      query: histogram_quantile(0.99, sum(irate(istio_request_duration_seconds_bucket{reporter="destination", destination_workload=~"{{deployment}}"}[{{window}}])) by (le))
      max: 0.5
relabel:
  - { source_labels: [__name__], regex: "http_requests_total", target_label: __name__, replacement: "istio_requests_total" }
  - { source_labels: [__name__], regex: "http_request_duration_seconds(.*)", target_label: __name__, replacement: "istio_request_duration_milliseconds$1" }
  - { target_label: reporter, replacement: destination }
  - { source_labels: [pod], regex: "(.*)-[^-]+-[^-]+", target_label: destination_workload, replacement: "$1" }
  - { source_labels: [code], target_label: response_code }
  - { regex: "code|status", action: labeldrop }
users: virtualservice/web
ends: rejected metric-not-found
rules: [query-no-data]
shows: [istio_request_duration_milliseconds]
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
