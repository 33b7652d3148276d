scenario: a bad version is rolled back when `failures` counts every gRPC code except OK
source: https://github.com/prometheus/prometheus/issues/2662
base: [deployment, service, httproute]
with:
  image: ghcr.io/acme/web:2-bad50
  metrics: |
    - name: errors
      requests: grpc_server_handled_total{pod=~"{{pods}}"}
      failures: grpc_server_handled_total{pod=~"{{pods}}", grpc_code!="OK"}
relabel:
  - { source_labels: [__name__], regex: http_requests_total, target_label: __name__, replacement: grpc_server_handled_total }
  - { source_labels: [code], regex: 2.., target_label: grpc_code, replacement: OK }
  - { source_labels: [code], regex: 5.., target_label: grpc_code, replacement: Internal }
  - { regex: code|status, action: labeldrop }
users: httproute/web
ends: rolled-back metric-failed
