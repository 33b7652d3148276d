scenario: two paths with a comma between them are two checks
source: https://github.com/argoproj/argo-rollouts/issues/3061
# The pods of the sandbox answer on no other path.
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - preset: auto
  checks: /metrics?live, /metrics?ready
users: httproute/web
ends: promoted completed
shows: ["/metrics?live", "/metrics?ready"]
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
