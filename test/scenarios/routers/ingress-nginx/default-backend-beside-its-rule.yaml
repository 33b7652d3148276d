scenario: an Ingress with the Service as both `defaultBackend` and a rule's backend is rejected
source: https://github.com/jfrog/charts/issues/643
base: [deployment, service, ingress]
with:
  route: nginx/web
users: ingress/web
ends: rejected route-unsupported
rules: [route-default-backend, router-end-of-life]
shows: [defaultBackend]
---
kind: Ingress
spec:
  defaultBackend: { service: { name: web, port: { number: 80 } } }
  rules:
    - host: shop.example
      http:
        paths:
          - path: /
            pathType: ImplementationSpecific
            backend: { service: { name: web, port: { number: 80 } } }
