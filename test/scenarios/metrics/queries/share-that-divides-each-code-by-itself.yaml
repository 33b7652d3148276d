scenario: an error percentage without `sum`, which divides each series by itself, is summed and stops a bad version
source: https://github.com/prometheus-operator/prometheus-operator/issues/1777
base: [deployment-own-registry, service, httproute]
with:
  image: registry.example/web:2-bad50
  metrics: |
    - name: errors
      query: |
        rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code=~"^(?:5..)$"}[5m]) / rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}[5m]) * 100
      max: 2
users: httproute/web
ends: rolled-back metric-failed
rules: [query-ratio-without-sum]
shows: ["sum("]
