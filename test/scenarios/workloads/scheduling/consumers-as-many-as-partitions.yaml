scenario: "queue consumers with `maxSurge: 0` are promoted with `route: replicas`"
source: https://github.com/argoproj/argo-rollouts/issues/1707
base: [deployment-own-registry]
with:
  route: replicas
  weights: 15, 50
ends: promoted completed
---
kind: Deployment
spec:
  replicas: 12
  strategy:
    type: RollingUpdate
    rollingUpdate: {maxSurge: 0, maxUnavailable: 1}
  template:
    spec:
      containers:
      - {name: web, image: 'registry.example/web:1'}
