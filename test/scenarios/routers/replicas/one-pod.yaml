scenario: one pod, and pods as the weight
source: helm create, whose replicaCount is 1
base: [deployment, service]
with:
  route: replicas
  weights: "20, 50"
ends: rejected route-unsupported
rules: [replicas-rounding, weights-merged]
shows: ["weights: 50"]
---
kind: Deployment
spec:
  replicas: 1
