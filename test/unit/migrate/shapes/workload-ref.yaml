apiVersion: apps/v1
kind: Deployment
metadata: { name: stock, namespace: shop }
spec:
  selector: { matchLabels: { app: stock } }
  template:
    metadata: { labels: { app: stock } }
    spec: { containers: [{ name: app, image: "registry.example/stock:1" }] }
---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: { name: stock-rollout, namespace: shop }
spec:
  replicas: 4
  workloadRef: { apiVersion: apps/v1, kind: Deployment, name: stock }
  strategy:
    canary:
      steps: [{ setWeight: 25 }, { pause: { duration: 2m } }]
