scenario: a share that sums only the status away has a value for each pod, and is refused before the start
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
