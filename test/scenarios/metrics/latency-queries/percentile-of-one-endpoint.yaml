scenario: a slow version is rolled back by one endpoint's percentile, with a threshold in milliseconds
source: https://github.com/SigNoz/signoz.io/issues/145
base: [deployment, service, httproute]
with:
  image: ghcr.io/acme/web:2-slow
  metrics: |
    - name: p99 of orders
      query: histogram_quantile(0.99, sum(rate(http_request_duration_seconds_bucket{namespace="{{namespace}}", pod=~"{{pods}}", operation="GET /orders/{id}"}[{{window}}])) by (le))
      max: 200ms
      every: 1s
relabel:
  - { target_label: operation, replacement: "GET /orders/{id}" }
users: httproute/web
ends: rolled-back metric-failed
