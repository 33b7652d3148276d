scenario: a bad version is rolled back by a success rate that excludes Envoy's status class `5`
source: an AnalysisTemplate called canary-success-rate for App Mesh, in a public repository
base: [deployment, service, httproute]
with:
  image: ghcr.io/acme/web:2-bad50
  metrics: |
    - name: success
      query: |
        sum(irate(http_requests_total{pod=~"{{pods}}", envoy_response_code_class!~"5"}[1m])) / sum(irate(http_requests_total{pod=~"{{pods}}"}[1m]))
      min: 0.90
      failure-limit: 0
relabel:
  - { source_labels: [code], regex: "(.)..", target_label: envoy_response_code_class, replacement: $1 }
users: httproute/web
ends: rolled-back metric-failed
