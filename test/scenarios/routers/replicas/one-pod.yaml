scenario: "a 20% weight is rejected for a single pod with `route: replicas`, and the error suggests `weights: 50`"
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
