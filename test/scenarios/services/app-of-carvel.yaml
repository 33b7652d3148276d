scenario: a Deployment and a Service that kapp has made, with its label in their selectors
source: https://github.com/carvel-dev/kapp/issues/753
with:
  image: ghcr.io/acme/web:2
  deployment: web
users: ingress/web
ends: promoted completed
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web, labels: { kapp.k14s.io/app: "1700000000000000000", kapp.k14s.io/association: v1.4f2a } }
spec:
  replicas: 2
  selector: { matchLabels: { app: web, kapp.k14s.io/app: "1700000000000000000" } }
  template:
    metadata: { labels: { app: web, kapp.k14s.io/app: "1700000000000000000" } }
    spec:
      containers: [{ name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web, labels: { kapp.k14s.io/app: "1700000000000000000" } }
spec: { selector: { app: web, kapp.k14s.io/app: "1700000000000000000" }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web }
spec: { ingressClassName: nginx, rules: [{ host: web.example.com, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] } }] }
