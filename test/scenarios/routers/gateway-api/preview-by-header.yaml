scenario: the new version is open to testers by a header from the start
source: https://github.com/fluxcd/flagger/issues/1777
with:
  image: registry.example/web:2
  deployment: web
  preview: header x-canary=always
  metrics: |
    - preset: auto
users: httproute/web
ends: promoted completed
shows:
  - "opening the new version to requests with the header x-canary: always"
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
      containers: [{ name: web, image: "registry.example/web:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  hostnames: [shop.example]
  parentRefs: [{ name: web }]
  rules: [{ backendRefs: [{ name: web, port: 80 }] }]
