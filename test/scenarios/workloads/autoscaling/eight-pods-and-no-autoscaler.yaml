scenario: eight pods without an autoscaler give half of their users to a canary that is large enough
source: https://github.com/fluxcd/flagger/issues/360
with:
  image: ghcr.io/acme/web:2
  deployment: web
  weights: 10, 50
  metrics: |
    - preset: auto
users: httproute/web
ends: promoted completed
shows:
  - 4 pods
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 8
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers:
        - name: web
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec: { parentRefs: [{ name: web }], rules: [{ backendRefs: [{ name: web, port: 80 }] }] }
