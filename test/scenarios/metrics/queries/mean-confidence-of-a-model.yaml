scenario: a good model passes a least mean of a gauge, taken from an alert
source: AdilQuantum/nexus-mlops-platform, k8s/prometheus-rules.yaml
base: [deployment, service, httproute]
with:
  metrics: |
    - name: confidence
      query: |
        avg(model_confidence_score{pod=~"{{pods}}"})
      min: 0.7
relabel:
- source_labels: [__name__]
  regex: http_request_duration_seconds_count
  target_label: __name__
  replacement: model_confidence_score
users: httproute/web
ends: promoted completed
