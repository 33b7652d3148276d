scenario: a cohort by a cookie value that nginx cannot compare is refused with the one that it can
source: https://github.com/fluxcd/flagger/issues/545
with:
  image: ghcr.io/acme/web:2
  deployment: web
  match: cookie type=insider
users: ingress/web
ends: rejected route-unsupported
shows:
  - always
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
  ingressClassName: nginx
  rules:
    - host: shop.example
      http:
        paths: [ { path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } } ]
