scenario: an error percentage without `sum`, which divides each series by itself, is rejected, and the error suggests `sum`
source: https://github.com/prometheus-operator/prometheus-operator/issues/1777
base: [deployment-own-registry, service, httproute]
with:
  metrics: |
    - name: errors
      query: |
        rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code=~"^(?:5..)$"}[5m]) / rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}[5m]) * 100
      max: 2
users: httproute/web
ends: rejected metric-invalid
rules: [query-several-series]
shows: ["sum("]
