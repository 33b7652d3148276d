scenario: a release through an Ingress with `service-upstream`, as used in a mesh, is promoted
source: https://github.com/kubernetes/ingress-nginx/pull/3876
base: [deployment, service]
users: ingress/web
ends: promoted completed
rules: [router-end-of-life]
---
kind: Deployment
spec:
  template:
    metadata: { annotations: { linkerd.io/inject: enabled } }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web, annotations: { nginx.ingress.kubernetes.io/service-upstream: "true" } }
spec: { ingressClassName: nginx, rules: [{ host: web.example.com, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] } }] }
