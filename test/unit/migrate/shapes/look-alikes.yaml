apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: { name: news, namespace: shop }
spec:
  selector: { matchLabels: { app: news } }
  template:
    metadata: { labels: { app: news } }
    spec: { containers: [{ name: app, image: "registry.example/news:1" }] }
  strategy:
    type: RollingUpdate
---
apiVersion: canaries.flanksource.com/v1
kind: Canary
metadata: { name: ping }
spec: { interval: 30 }
