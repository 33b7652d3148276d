scenario: a query on a `version` label that the pods do not have is rejected, and the error suggests `{{pods}}`
source: code-with-rv/sre-progressive-canary, k8s/analysis-template.yaml
base: [deployment, service, httproute]
with:
  metrics: |
    - name: errors
      query: |
        sum(rate(http_requests_total{status=~"5..", version="{{arm}}"}[1m]))
        /
        sum(rate(http_requests_total{version="{{arm}}"}[1m]))
      max: 0.01
      every: 15s
      failure-limit: 1
users: httproute/web
ends: rejected metric-not-found
rules: [query-no-data]
shows: [version, "{{pods}}"]
hides: ["vector(0)"]
