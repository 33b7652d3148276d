scenario: "`preset: istio` rolls back a bad version without a sidecar by the gateway's metrics"
source: https://github.com/fluxcd/flagger/issues/1825
base: [deployment, service]
with:
  image: ghcr.io/acme/web:2-bad50
  metrics: |
    - preset: istio
relabel:
  - source_labels:
      - __name__
    regex: http_request_duration.*
    action: drop
  - source_labels:
      - __name__
    regex: http_requests_total
    target_label: __name__
    replacement: istio_requests_total
  - source_labels:
      - code
    target_label: response_code
  - source_labels:
      - app
    target_label: destination_service_name
  - source_labels:
      - app
    target_label: destination_workload
  - source_labels:
      - app
    regex: (.*)
    target_label: destination_service
    replacement: $1.shop.svc.cluster.local
  - source_labels:
      - namespace
    target_label: destination_service_namespace
  - source_labels:
      - namespace
    target_label: destination_workload_namespace
  - source_labels:
      - pod
    regex: .*-(.*)
    target_label: instance
    replacement: gateway-$1
  - target_label: reporter
    replacement: source
  - target_label: request_protocol
    replacement: http
  - target_label: namespace
    replacement: istio-system
  - regex: code|status|app|pod|kubernetes_.*|version
    action: labeldrop
users: virtualservice/web
ends: rolled-back metric-failed
rules: [preset-no-latency]
---
kind: Deployment
spec:
  template:
    metadata: { labels: { sidecar.istio.io/inject: "false" } }
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: web }
spec:
  hosts: [shop.example]
  gateways: [istio-system/public]
  http: [{ route: [{ destination: { host: web } }] }]
