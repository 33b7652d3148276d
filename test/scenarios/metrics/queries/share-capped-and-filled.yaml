scenario: a bad version is rolled back by an error percentage that filters out infinity and defaults to 0
source: https://github.com/SigNoz/signoz/issues/1941
base: [deployment, service, httproute]
with:
  image: ghcr.io/acme/web:2-bad50
  metrics: |
    - name: errors
      query: |
        max((sum(rate(http_requests_total{pod=~"{{pods}}", code=~"5.."}[1m]) OR vector(0)) by (job))*100/sum(rate(http_requests_total{pod=~"{{pods}}"}[1m])) by (job)) < 1000 OR vector(0)
      max: 5
users: httproute/web
ends: rolled-back metric-failed
