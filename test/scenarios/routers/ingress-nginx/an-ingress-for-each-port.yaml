scenario: a release through two Ingresses that use two ports of one Service is promoted
source: https://github.com/argoproj/argo-rollouts/issues/1708
base: [deployment]
with:
  route: |
    nginx/ui
    nginx/api
users: ingress/ui
ends: promoted completed
rules: [router-end-of-life]
---
kind: Deployment
spec:
  template:
    spec:
      containers: [{ name: web, image: "ghcr.io/acme/web:1", ports: [{ name: ui, containerPort: 8080 }, { name: api, containerPort: 8081 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: ui, port: 80, targetPort: ui }, { name: api, port: 81, targetPort: api }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: ui }
spec: { ingressClassName: nginx, rules: [{ host: web.example.com, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] } }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: api }
spec: { ingressClassName: nginx, rules: [{ host: api.example.com, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 81 } } } }] } }] }
