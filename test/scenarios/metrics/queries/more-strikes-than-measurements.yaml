scenario: a `failure-limit` above the measurements of one step holds that step, and stops a bad version
source: Pmacoy/k8s-canary-pipeline, k8s/analysis-template.yaml
base: [deployment, service, httproute]
with:
  interval: 60s
  image: registry.example/web:2-bad50
  metrics: |
    - name: successes
      query: |
        sum(rate(http_requests_total{pod=~"{{pods}}",status!~"5.."}[1m])) / sum(rate(http_requests_total{pod=~"{{pods}}"}[1m]))
      min: 0.95
      every: 30s
      failure-limit: 3
users: httproute/web
ends: rolled-back metric-failed
