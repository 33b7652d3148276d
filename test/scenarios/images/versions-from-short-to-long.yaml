scenario: of the tags 1, 1.15 and 1.15.0, the whole version is released
source: https://github.com/openMF/web-app/pull/3865
with:
  image: |
    acme/web:latest
    acme/web:1
    acme/web:1.15
    acme/web:1.15.0
  deployment: web
  metrics: |
    - preset: auto
users: httproute/web
ends: promoted completed
shows: ["1.15.0"]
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
      containers:
        - name: web
          image: acme/web:1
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
