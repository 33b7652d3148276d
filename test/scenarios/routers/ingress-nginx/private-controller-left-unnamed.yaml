scenario: "of a public and a private Ingress only the public is named: the other is warned of"
source: https://github.com/fluxcd/flagger/issues/498
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - preset: auto
  route: ingress/web
users: ingress/web
ends: promoted completed
shows:
  - web-private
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
      containers: [ { name: web, image: ghcr.io/acme/web:1, ports: [ { name: http, containerPort: 8080 } ] } ]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [ { name: http, port: 80, targetPort: 8080 } ] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web }
spec:
  ingressClassName: nginx-public
  rules:
    - host: shop.example
      http:
        paths: [ { path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } } ]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web-private }
spec:
  ingressClassName: nginx-private
  rules:
    - host: shop.corp.example
      http:
        paths: [ { path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } } ]
