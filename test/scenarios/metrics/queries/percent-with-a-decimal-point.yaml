scenario: "`min: 99%` is read as 99 when the query multiplies by `100.0`, and a bad version is rolled back"
source: a success rate whose factor is written as a float
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  image: registry.example/web:2-bad50
  interval: 30s
  metrics: |
    - name: gate
      query: |
        100.0 * sum(rate(http_requests_total{pod=~"{{pods}}",outcome="SUCCESS"}[{{window}}])) / sum(rate(http_requests_total{pod=~"{{pods}}"}[{{window}}]))
      min: 99%
relabel:
  - { source_labels: [code], regex: "2..", target_label: outcome, replacement: SUCCESS }
  - { source_labels: [code], regex: "5..", target_label: outcome, replacement: SERVER_ERROR }
users: httproute/web
ends: rolled-back metric-failed
