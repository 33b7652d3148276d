scenario: a bad version is rolled back by a ratio of raw counters without `rate`
source: https://github.com/scality/cloudserver/pull/4116
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  image: registry.example/web:2-bad50
  metrics: |
    - name: system errors
      query: |
        sum (http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code=~"5.."})
          / sum (http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"})
      max: 0.03
users: httproute/web
ends: rolled-back metric-failed
