scenario: "`route: ingress/web` picks the router from the Ingress class"
source: https://github.com/argoproj/argo-rollouts/issues/401
base: [deployment, service]
with:
  route: ingress/web
users: ingress/web
ends: promoted completed
rules: [router-end-of-life]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web }
spec: { ingressClassName: nginx, rules: [{ host: web.example.com, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] } }] }
