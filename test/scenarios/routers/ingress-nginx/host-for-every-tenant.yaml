scenario: a release through an Ingress with a wildcard host is promoted
source: https://github.com/kubernetes/ingress-nginx/issues/4667
base: [deployment, service]
users: ingress/web
ends: promoted completed
rules: [router-end-of-life]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web }
spec: { ingressClassName: nginx, rules: [{ host: "*.example.com", http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] } }, { host: example.com, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] } }] }
