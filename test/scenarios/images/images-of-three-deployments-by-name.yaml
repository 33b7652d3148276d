scenario: lines for the containers of three Deployments are refused with those that this one lacks
source: https://github.com/steebchen/kubectl/issues/8
with:
  image: |
    jobs=acme.azurecr.io/jobs:0.1.0-preview.3
    api=acme.azurecr.io/api:0.1.0-preview.14
    web=acme.azurecr.io/web:0.1.0-preview.32
  deployment: web
  metrics: |
    - preset: auto
users: httproute/web
ends: rejected invalid-config
shows: ["jobs", "api"]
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
          image: acme.azurecr.io/web:0.1.0-preview.31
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
