scenario: an Ingress that passes TLS through to the pods is refused with what can split there
source: https://github.com/kubernetes/ingress-nginx/issues/7370
with:
  image: ghcr.io/acme/web:2
  deployment: web
ends: rejected route-unsupported
shows: ['ssl-passthrough', 'route: replicas']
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
        - name: app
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
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web
  annotations:
    kubernetes.io/ingress.class: 'nginx'
    nginx.ingress.kubernetes.io/use-regex: 'true'
    nginx.ingress.kubernetes.io/ssl-passthrough: 'true'
    nginx.ingress.kubernetes.io/backend-protocol: 'HTTP'
spec:
  rules:
    - host: shop.example
      http:
        paths:
          - { path: /products, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }
