scenario: a ratio with `sum without (status)` is rejected in pre-flight, because it returns one value per pod
source: https://pcatests.com/training/basic-querying/one-to-one-matching
base: [deployment, service, httproute]
with:
  metrics: |
    - name: errors
      query: |
        sum without(status) (rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", status="500"}[5m]))
        / sum without(status) (rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}[5m]))
      max: 0.01
relabel:
  - { regex: "code", action: labeldrop }
users: httproute/web
ends: rejected metric-invalid
rules: [query-several-series]
shows: [sum]
