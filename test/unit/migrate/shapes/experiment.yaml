apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: { name: ranking, namespace: shop }
spec:
  selector: { matchLabels: { app: ranking } }
  template:
    metadata: { labels: { app: ranking } }
    spec: { containers: [{ name: app, image: "registry.example/ranking:1" }] }
  strategy:
    canary:
      steps:
      - setWeight: 25
      - experiment:
          duration: 4m
          templates: [{ name: old, specRef: stable }, { name: new, specRef: canary }]
          analyses:
          - name: compare
            templateName: compare
            clusterScope: true
            args: [{ name: old, value: "{{templates.old.podTemplateHash}}" }]
      - pause: { duration: 1m }
---
apiVersion: argoproj.io/v1alpha1
kind: ClusterAnalysisTemplate
metadata: { name: compare }
spec:
  metrics: [{ name: compare, provider: { kayenta: { application: ranking } } }]
