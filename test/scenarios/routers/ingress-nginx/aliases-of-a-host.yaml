scenario: a bad version is rolled back behind an Ingress with host aliases and a www redirect
source: https://github.com/kubernetes/ingress-nginx/pull/1185
base: [deployment, service, ingress, auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
users: ingress/web
ends: rolled-back metric-failed
rules: [preset-auto-selected, router-end-of-life]
---
kind: Ingress
metadata:
  annotations:
    nginx.ingress.kubernetes.io/server-alias: shop.example, old.example
    nginx.ingress.kubernetes.io/from-to-www-redirect: "true"
spec:
  rules:
    - host: web.example
      http:
        paths:
          - { path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }
