scenario: "`command: plan` mentions the annotation prefix for an nginx Ingress that uses a custom one"
source: https://github.com/fluxcd/flagger/pull/293
base: [deployment-own-registry, service]
with:
  command: plan
  route: nginx/web
ends: planned planned
rules: [nginx-unknown-class, router-end-of-life]
shows: ["prefix"]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web
  annotations:
    edge.ingress.example/proxy-body-size: '8m'
    edge.ingress.example/ssl-redirect: 'true'
spec:
  ingressClassName: edge
  rules:
    - host: web.example
      http:
        paths:
          - { path: "/", pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }
