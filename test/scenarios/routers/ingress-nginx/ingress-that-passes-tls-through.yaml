scenario: "an Ingress with TLS passthrough is rejected, and the error suggests `route: replicas`"
source: https://github.com/kubernetes/ingress-nginx/issues/7370
base: [deployment, service]
ends: rejected route-unsupported
rules: [nginx-ssl-passthrough, router-end-of-life]
shows: [ssl-passthrough, "route: replicas"]
---
kind: Deployment
spec:
  template:
    spec:
      containers:
        - name: app
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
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
