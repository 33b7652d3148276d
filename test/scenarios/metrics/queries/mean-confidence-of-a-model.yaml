scenario: a good ML model passes a minimum on the average of a confidence gauge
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
