scenario: a per-pod restart query is rejected, and the error suggests `sum`
source: YShimy/demo-app, k8s/analysis-template.yaml
base: [deployment, service, httproute]
with:
  metrics: |
    - name: restarts
      query: |
        increase(kube_pod_container_status_restarts_total{namespace="{{namespace}}", pod=~"{{pods}}"}[1m])
      max: 0
      every: 15s
      failure-limit: 2
relabel:
- source_labels: [__name__]
  regex: http_request_duration_seconds_sum
  target_label: __name__
  replacement: kube_pod_container_status_restarts_total
users: httproute/web
ends: rejected metric-invalid
rules: [query-several-series]
shows: ["sum("]
