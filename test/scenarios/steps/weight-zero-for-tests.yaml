scenario: a first step without traffic, for tests, is refused with the inputs that test before the first user
source: https://github.com/argoproj/argo-rollouts/issues/556
with:
  image: ghcr.io/acme/web:2
  deployment: web
  weights: 0, 10, 20, 30
users: httproute/web
ends: rejected invalid-config
shows: [checks, preview]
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
