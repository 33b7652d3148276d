scenario: a missing Deployment is rejected when k8s-deploy left only its green copy, and the error names that copy
source: https://github.com/Azure/k8s-deploy/issues/62
with:
  image: ghcr.io/acme/web:2
  deployment: web
users: ingress/web
ends: rejected deployment-not-found
rules: [deployment-missing]
shows: [web-green]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web-green }
spec:
  replicas: 2
  selector: { matchLabels: { app: web, k8s.deploy.color: green } }
  template:
    metadata: { labels: { app: web, k8s.deploy.color: green } }
    spec:
      containers: [{ name: web-green, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web, k8s.deploy.color: green }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web }
spec: { ingressClassName: nginx, rules: [{ host: web.example.com, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] } }] }
