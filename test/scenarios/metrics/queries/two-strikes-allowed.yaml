scenario: a bad version is rolled back even though `failure-limit` tolerates two bad measurements
source: Pmacoy/k8s-canary-pipeline, k8s/analysis-template.yaml
base: [deployment, service, httproute]
with:
  image: ghcr.io/acme/web:2-bad50
  interval: 60s
  metrics: |
    - name: successes
      query: |
        sum(rate(links_requests_total{pod=~"{{pods}}",status!~"5.."}[1m]))
        /
        sum(rate(links_requests_total{pod=~"{{pods}}"}[1m]))
      min: 0.95
      every: 15s
      failure-limit: 2
relabel:
- source_labels: [__name__]
  regex: http_requests_total
  target_label: __name__
  replacement: links_requests_total
users: httproute/web
ends: rolled-back metric-failed
