scenario: a bad version is rolled back by the ratio of gRPC calls whose code is not OK
source: https://github.com/GoogleCloudPlatform/opentelemetry-operations-go/issues/528
base: [deployment, service, httproute]
with:
  image: ghcr.io/acme/web:2-bad50
  metrics: |
    - name: errors
      query: |
        sum(rate(rpc_server_duration_count{pod=~"{{pods}}", rpc_grpc_code!='OK'}[5m]))
        / sum(rate(rpc_server_duration_count{pod=~"{{pods}}"}[5m]))
      max: .05
  interval: 30s
users: httproute/web
relabel:
  - source_labels:
      - __name__
    regex: http_requests_total
    action: drop
  - source_labels:
      - __name__
    regex: http_request_duration_seconds_(.*)
    target_label: __name__
    replacement: rpc_server_duration_$1
  - source_labels:
      - code
    regex: 2..
    target_label: rpc_grpc_code
    replacement: OK
  - source_labels:
      - code
    regex: 5..
    target_label: rpc_grpc_code
    replacement: INTERNAL
  - regex: code|status
    action: labeldrop
ends: rolled-back metric-failed
