scenario: an Ingress is rejected when an older Ingress routes the same path to another Service
source: ingress-nginx, a move from one Ingress to another without its webhook
base: [deployment, service-unnamed-port]
with:
  route: nginx/web
ends: rejected route-unsupported
rules: [nginx-path-conflict, router-end-of-life]
shows: [Ingress web-before, shop.example.com/, Service before]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web-before }
spec: { ingressClassName: nginx, rules: [{ host: shop.example.com, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: before, port: { number: 80 } } } }] } }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web }
spec: { ingressClassName: nginx, rules: [{ host: shop.example.com, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] } }] }
