scenario: an app behind an oauth2-proxy in its own pod, to whose port the Service leads
source: https://github.com/oauth2-proxy/oauth2-proxy/issues/1436
with:
  image: ghcr.io/acme/web:2
  deployment: web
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
      containers:
        - { name: web, image: "ghcr.io/acme/web:1", ports: [{ containerPort: 3000 }] }
        - { name: oauth2-proxy, image: "quay.io/oauth2-proxy/oauth2-proxy:v7.9.0", args: ["--upstream=http://127.0.0.1:3000"], ports: [{ name: http, containerPort: 4180 }] }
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
