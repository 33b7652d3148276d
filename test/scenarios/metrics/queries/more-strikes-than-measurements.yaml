scenario: a `failure-limit` that no step is long enough to exceed gets a warning that suggests `failed-checks`
source: Pmacoy/k8s-canary-pipeline, k8s/analysis-template.yaml
base: [deployment, service, httproute]
with:
  interval: 60s
  command: plan
  metrics: |
    - name: successes
      query: |
        sum(rate(http_requests_total{pod=~"{{pods}}",status!~"5.."}[1m])) / sum(rate(http_requests_total{pod=~"{{pods}}"}[1m]))
      min: 0.95
      every: 30s
      failure-limit: 3
users: httproute/web
ends: planned planned
rules: [failure-limit-unreachable]
shows: ["`failure-limit: 3`", "`failed-checks: 4`"]
