scenario: a success rate that selects neither version is a valid gate
source: AnuragBaiju/self-healing-gitops-platform, k8s/analysis-template.yaml
base: [deployment, service, httproute]
with:
  metrics: |
    - name: successes
      query: |
        sum(rate(flask_http_request_total{status=~"2.."}[1m])) /
        sum(rate(flask_http_request_total[1m]))
      min: 0.90
      every: 20s
      failure-limit: 1
relabel:
- source_labels: [__name__]
  regex: http_requests_total
  target_label: __name__
  replacement: flask_http_request_total
users: httproute/web
ends: promoted completed
