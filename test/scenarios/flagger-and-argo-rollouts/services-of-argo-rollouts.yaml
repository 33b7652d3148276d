scenario: the two Services that Argo Rollouts wanted, on the pods of one Deployment now
source: https://github.com/argoproj/argo-rollouts/issues/4569
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - preset: auto
users: httproute/web
ends: promoted completed
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers: [{ name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web-stable }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: v1
kind: Service
metadata: { name: web-canary }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules:
    - backendRefs: [{ name: web-stable, port: 80, weight: 100 }, { name: web-canary, port: 80, weight: 0 }]
