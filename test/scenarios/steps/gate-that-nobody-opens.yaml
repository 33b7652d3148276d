scenario: a gate before the promotion that nobody opens says how to open it, and goes back
source: https://github.com/fluxcd/flagger/issues/1344
with:
  image: ghcr.io/acme/web:2
  deployment: web
  weights: ''
  interval: ''
  approval-timeout: 30s
  steps: |
    - { weight: 20, interval: 3s }
    - { weight: 50, interval: 3s, approval: true }
  metrics: |
    - preset: auto
users: httproute/web
ends: rolled-back approval-timeout
shows: [resume]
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
