scenario: "with `allow: counted-preview`, a `preview` header reaches the ingress-nginx canary while the weights increase"
source: https://github.com/fluxcd/flagger/issues/1838
base: [deployment-own-registry, service, ingress, auto-metrics]
with:
  preview: header X-Debug-Canary=true
  allow: counted-preview
  weights: 10, 30, 50
  interval: 10s
users: ingress/web
ends: promoted completed
rules: [preset-auto-selected, preview-counted, router-end-of-life]
---
kind: Ingress
spec:
  rules:
    - host: web.example
      http:
        paths:
          - { path: "/", pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }
