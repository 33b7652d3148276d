scenario: a query for a score that only a Job of the previous analysis pushed is rejected, and the error names the metric
source: Mazen-Bahgat/sentiment-mlops-pipeline, k8s/analysis-template.yaml
base: [deployment, service-unnamed-port, httproute]
with:
  interval: 150s
  metrics: |
    - name: drift
      query: model_drift_score{job="drift-job"}
      max: 0.5
      every: 30s
      failure-limit: 2
users: httproute/web
rps: 10
ends: rejected metric-not-found
rules: [query-no-data]
shows: [model_drift_score]
---
kind: Service
metadata:
  labels: {app: web}
