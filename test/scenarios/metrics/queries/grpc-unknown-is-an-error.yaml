scenario: gRPC status 2 (UNKNOWN) is treated as an error, not as an HTTP 2xx success
source: https://github.com/grpc/grpc/blob/master/doc/statuscodes.md
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  image: registry.example/web:2-bad50
  interval: 30s
  metrics: |
    - name: gate
      query: |
        (sum(rate(http_requests_total{pod=~"{{pods}}",grpc_status=~"2|4|12|13|14|15"}[{{window}}])) or vector(0)) / sum(rate(http_requests_total{pod=~"{{pods}}"}[{{window}}]))
      max: 0.01
relabel:
  - { source_labels: [code], regex: "2..", target_label: grpc_status, replacement: "0" }
  - { source_labels: [code], regex: "5..", target_label: grpc_status, replacement: "2" }
users: httproute/web
ends: rolled-back metric-failed
