scenario: consumers of a queue that are updated without a surge are released by pods
source: https://github.com/argoproj/argo-rollouts/issues/1707
with:
  image: registry.example/web:2
  deployment: web
  route: replicas
  weights: 15, 50
ends: promoted completed
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 12
  strategy:
    type: RollingUpdate
    rollingUpdate: {maxSurge: 0, maxUnavailable: 1}
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
    spec:
      containers:
      - {name: web, image: 'registry.example/web:1'}
