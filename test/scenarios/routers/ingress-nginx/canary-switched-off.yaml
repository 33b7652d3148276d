scenario: 'a release through an Ingress with the annotation `canary: "false"` is promoted'
source: https://github.com/Dynatrace/ace-box/pull/750
base: [deployment, service]
users: ingress/web
ends: promoted completed
rules: [router-end-of-life]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web, annotations: { nginx.ingress.kubernetes.io/canary: "false", nginx.ingress.kubernetes.io/canary-weight: "1" } }
spec: { ingressClassName: nginx, rules: [{ host: web.example.com, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] } }] }
