apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: { name: mail, namespace: shop }
spec:
  selector: { matchLabels: { app: mail } }
  template:
    metadata: { labels: { app: mail } }
    spec: { containers: [{ name: app, image: "registry.example/mail:1" }] }
  strategy:
    canary:
      analysis: { templates: [{ templateName: errors }] }
      steps: [{ setWeight: 20 }, { pause: { duration: 5m } }]
---
apiVersion: argoproj.io/v1alpha1
kind: AnalysisTemplate
metadata: { name: errors }
spec:
  metrics:
    - name: errors
      successCondition: result[0] < 0.02
      failureCondition: result[0] >= 0.02
      provider:
        prometheus:
          address: http://metrics.monitoring.svc
          query: sum(rate(mails_total{track="canary", sent="no"}[2m])) / sum(rate(mails_total{track="canary"}[2m]))
