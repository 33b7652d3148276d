scenario: the name of a project with an underscore, as the Deployment, is told the name that it can have
source: https://github.com/erickgnavar/k8s-update-deployment-image (README.md)
with:
  image: ghcr.io/acme/web:2
  deployment: shop_web
  metrics: |
    - preset: auto
users: httproute/web
ends: rejected invalid-config
shows: ["shop_web", "deployment"]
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
