scenario: a VirtualServer with its own limits for an upstream is found and split
source: https://github.com/nginx/kubernetes-ingress/issues/10641
with:
  image: ghcr.io/acme/web:2
  deployment: web
ends: promoted completed
shows: ['virtualserver/web']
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
        - { name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: k8s.nginx.org/v1
kind: VirtualServer
metadata: { name: web }
spec:
  host: shop.example
  tls: { secret: shop-tls }
  upstreams: [{ name: web, service: web, port: 80, max-fails: 3, connect-timeout: 30s }]
  routes: [{ path: /, action: { pass: web } }]
