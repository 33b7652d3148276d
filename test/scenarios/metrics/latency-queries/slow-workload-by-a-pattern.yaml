scenario: a slow version is rolled back by an Istio `irate` percentile that matches workload and namespace by regex
source: https://github.com/fluxcd/flagger/issues/1720
base: [deployment, service]
with:
  image: ghcr.io/acme/web:2-slow900
  interval: 30s
  metrics: |
    - name: request-duration
      query: |
        histogram_quantile(0.99, sum(irate(istio_request_duration_milliseconds_bucket{
          reporter="destination", destination_workload=~"{{ deployment }}", destination_workload_namespace=~"{{ namespace }}"
        }[{{ window }}])) by (le))
      max: 500
relabel:
  - { source_labels: [__name__], regex: http_requests_total, target_label: __name__, replacement: istio_requests_total }
  - { target_label: reporter, replacement: destination }
  - { source_labels: [pod], regex: "(.*)-[^-]+-[^-]+", target_label: destination_workload, replacement: $1 }
  - { target_label: destination_workload_namespace, replacement: shop }
  - { target_label: destination_service_namespace, replacement: shop }
  - { source_labels: [code], target_label: response_code }
  - { regex: code|status, action: labeldrop }
  - source_labels: [__name__]
    regex: http_request_duration_seconds_(.*)
    target_label: __name__
    replacement: istio_request_duration_milliseconds_$1
  - { source_labels: [le], regex: "10", target_label: le, replacement: "10000" }
  - { source_labels: [le], regex: "5", target_label: le, replacement: "5000" }
  - { source_labels: [le], regex: 2\.5, target_label: le, replacement: "2500" }
  - { source_labels: [le], regex: "1", target_label: le, replacement: "1000" }
  - { source_labels: [le], regex: 0\.5, target_label: le, replacement: "500" }
  - { source_labels: [le], regex: 0\.25, target_label: le, replacement: "250" }
  - { source_labels: [le], regex: 0\.1, target_label: le, replacement: "100" }
  - { source_labels: [le], regex: 0\.05, target_label: le, replacement: "50" }
  - { source_labels: [le], regex: 0\.025, target_label: le, replacement: "25" }
  - { source_labels: [le], regex: 0\.01, target_label: le, replacement: "10" }
  - { source_labels: [le], regex: 0\.005, target_label: le, replacement: "5" }
users: virtualservice/web
ends: rolled-back metric-failed
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: web }
spec: { hosts: [web], http: [{ route: [{ destination: { host: web } }] }] }
