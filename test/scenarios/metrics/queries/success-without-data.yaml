scenario: a bad version is rolled back by a success rate that defaults to 1 without data
source: https://github.com/opendatahub-io/models-as-a-service/pull/854
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  image: registry.example/web:2-bad50
  metrics: |
    - name: success rate
      query: |
        ((sum(rate(http_requests_total{pod=~"{{pods}}", code!~"5.."}[{{window}}]))
          / sum(rate(http_requests_total{pod=~"{{pods}}"}[{{window}}]))) >= 0) OR vector(1)
      min: 0.95
      every: 1s
users: httproute/web
ends: rolled-back metric-failed
