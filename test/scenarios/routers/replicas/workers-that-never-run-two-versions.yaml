scenario: workers that stop all pods before a new one starts are refused
source: https://github.com/argoproj/argo-rollouts/issues/2239
with:
  image: ghcr.io/acme/web:2
  deployment: web
  route: replicas
  weights: 20, 50
ends: rejected unsafe-strategy
shows:
  - maxUnavailable
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 5
  strategy: { type: RollingUpdate, rollingUpdate: { maxSurge: 0%, maxUnavailable: 100% } }
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec: { containers: [{ name: web, image: ghcr.io/acme/web:1 }] }
