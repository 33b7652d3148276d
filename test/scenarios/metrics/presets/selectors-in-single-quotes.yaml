scenario: a bad version is rolled back by selectors by workload that use single quotes
source: https://github.com/iter8-tools/iter8-analytics/issues/114
base: [deployment, service]
with:
  image: ghcr.io/acme/web:2-bad50
  interval: 20s
  metrics: |
    - name: errors
      requests: istio_requests_total{reporter='source',destination_workload='{{deployment}}'}
      failures: istio_requests_total{reporter='source',destination_workload='{{deployment}}',response_code=~'5..'}
relabel:
  - { source_labels: [__name__], regex: http_requests_total, target_label: __name__, replacement: istio_requests_total }
  - { target_label: reporter, replacement: source }
  - { source_labels: [pod], regex: "(.*)-[^-]+-[^-]+", target_label: destination_workload, replacement: $1 }
  - { target_label: destination_workload_namespace, replacement: shop }
  - { target_label: destination_service_namespace, replacement: shop }
  - { source_labels: [code], target_label: response_code }
  - { regex: code|status, action: labeldrop }
users: virtualservice/web
ends: rolled-back metric-failed
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: web }
spec: { hosts: [web], http: [{ route: [{ destination: { host: web } }] }] }
