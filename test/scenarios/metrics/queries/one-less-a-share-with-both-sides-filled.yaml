scenario: a bad version is rolled back by a success rate that uses `or vector(0)` and `clamp_min`
source: https://github.com/kumahq/kuma/pull/16493
base: [deployment, service-numeric-target, httproute]
with:
  image: ghcr.io/acme/web:2-bad50
  metrics: |
    - name: success
      query: |
        1 - ((sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code=~"5.."}[5m])) or vector(0)) / clamp_min(sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}[5m])) or vector(0), 1))
      min: 0.99
users: httproute/web
ends: rolled-back metric-failed
