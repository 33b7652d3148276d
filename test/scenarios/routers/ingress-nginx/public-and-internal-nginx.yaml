scenario: a public and an internal Ingress on two ingress-nginx controllers are split together
source: https://github.com/argoproj/argo-rollouts/issues/2001
base: [deployment, service]
with:
  route: |
    nginx/web-public
    nginx/web-internal
users: ingress/web-public
ends: promoted completed
rules: [router-end-of-life]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web-public }
spec: { ingressClassName: nginx-public, rules: [{ host: web.example.com, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] } }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web-internal }
spec: { ingressClassName: nginx-internal, rules: [{ host: web.corp.example, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] } }] }
