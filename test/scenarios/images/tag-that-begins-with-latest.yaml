scenario: a tag of the word latest and the commit is one of its own, and not warned of
source: https://github.com/Azure/k8s-deploy/issues/23
with:
  image: ghcr.io/acme/web:latest-5c1f0e7b2a9d4c3e8f6a1b0d9c8e7f6a5b4c3d2e
  deployment: web
  metrics: |
    - preset: auto
users: httproute/web
ends: promoted completed
hides: ["pushed again"]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata:
      labels: { app: web }
    spec:
      containers:
        - name: web
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  selector: { app: web }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules:
    - backendRefs: [{ name: web, port: 80 }]
