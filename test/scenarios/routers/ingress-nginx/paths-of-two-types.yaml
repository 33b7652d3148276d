scenario: a release through an Ingress with an Exact path and a Prefix path to the same Service is promoted
source: https://github.com/argoproj/argo-rollouts/issues/3541
base: [deployment, service]
users: ingress/web
ends: promoted completed
rules: [router-end-of-life]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: docs }
spec:
  replicas: 2
  selector: { matchLabels: { app: docs } }
  template:
    metadata: { labels: { app: docs } }
    spec:
      containers: [{ name: docs, image: "ghcr.io/acme/docs:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: docs }
spec: { selector: { app: docs }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web }
spec: { ingressClassName: nginx, rules: [{ host: web.example.com, http: { paths: [{ path: /docs, pathType: Prefix, backend: { service: { name: docs, port: { number: 80 } } } }, { path: /login, pathType: Exact, backend: { service: { name: web, port: { number: 80 } } } }, { path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] } }] }
