scenario: a release through ingress-nginx with a `preview` header is promoted
source: https://github.com/argoproj/argo-rollouts/pull/3671
base: [deployment-own-registry, service, ingress]
with:
  route: nginx/web
  preview: header X-Canary=iwantsit
users: ingress/web
ends: promoted completed
rules: [router-end-of-life]
---
kind: Ingress
metadata:
  annotations: {my-annotation.example.com/key: value}
spec:
  rules:
  - host: app.example.com
    http:
      paths:
      - path: /
        pathType: Prefix
        backend:
          service:
            name: web
            port: {number: 80}
