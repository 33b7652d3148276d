scenario: "workers with `maxUnavailable: 100%`, which stops all pods before a new one starts, are rejected"
source: https://github.com/argoproj/argo-rollouts/issues/2239
base: [deployment]
with:
  route: replicas
  weights: 20, 50
ends: rejected unsafe-strategy
rules: [strategy-max-unavailable]
shows: [maxUnavailable]
---
kind: Deployment
spec:
  replicas: 5
  strategy: { type: RollingUpdate, rollingUpdate: { maxSurge: 0%, maxUnavailable: 100% } }
  template:
    spec: { containers: [{ name: web, image: ghcr.io/acme/web:1 }] }
