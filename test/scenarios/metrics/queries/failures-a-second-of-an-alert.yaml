scenario: a bad version is rolled back by an alert's failures per second, summed over its pods
source: Anton60hp/HighLoad, k8s/prometheus-rules.yaml
base: [deployment, service, httproute]
with:
  image: ghcr.io/acme/web:2-bad50
  metrics: |
    - name: errors
      query: |
        sum(rate(http_requests_total{pod=~"{{pods}}",status=~"5.."}[1m]))
      max: 10
rps: 200
users: httproute/web
ends: rolled-back metric-failed
