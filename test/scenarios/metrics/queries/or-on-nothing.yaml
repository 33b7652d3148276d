scenario: a bad version is rolled back by an error ratio that uses `or on() vector(0)`
source: inno-devops-labs/SRE-Intro, k8s/analysis-template.yaml
base: [deployment, service, httproute]
with:
  image: ghcr.io/acme/web:2-bad50
  interval: 60s
  metrics: |
    - name: errors
      query: |
        (
          sum(rate(edge_requests_total{pod=~"{{pods}}",status=~"5.."}[60s]))
          or on() vector(0)
        )
        /
        sum(rate(edge_requests_total{pod=~"{{pods}}"}[60s]))
      max: 0.05
      every: 20s
      failure-limit: 1
relabel:
- source_labels: [__name__]
  regex: http_requests_total
  target_label: __name__
  replacement: edge_requests_total
users: httproute/web
ends: rolled-back metric-failed
