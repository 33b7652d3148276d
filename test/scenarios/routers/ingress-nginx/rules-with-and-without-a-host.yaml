scenario: a bad version is rolled back behind an Ingress that has rules with and without a host
source: https://github.com/fluxcd/flagger/issues/629
base: [deployment, service, ingress, auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
users: ingress/web
ends: rolled-back metric-failed
rules: [preset-auto-selected, router-end-of-life]
---
kind: Ingress
spec:
  rules:
    - host: shop.example
      http:
        paths:
          - path: /ui/
            pathType: Prefix
            backend: { service: { name: web, port: { name: http } } }
    - http:
        paths:
          - path: /a/
            pathType: Prefix
            backend: { service: { name: web, port: { name: http } } }
          - path: /b/
            pathType: Prefix
            backend: { service: { name: web, port: { name: http } } }
          - path: /c/
            pathType: Prefix
            backend: { service: { name: web, port: { name: http } } }
