scenario: an app whose Service selects by app name and environment is promoted
source: https://github.com/fluxcd/flagger/issues/1227
base: [deployment]
users: ingress/web
ends: promoted completed
rules: [router-end-of-life]
---
kind: Deployment
spec:
  selector: { matchLabels: { environment: production } }
  template:
    metadata: { labels: { environment: production } }
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web, environment: production }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web-staging }
spec:
  replicas: 2
  selector: { matchLabels: { app: web, environment: staging } }
  template:
    metadata: { labels: { app: web, environment: staging } }
    spec:
      containers: [{ name: web-staging, image: "ghcr.io/acme/web:2-rc1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web-staging }
spec: { selector: { app: web, environment: staging }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web }
spec: { ingressClassName: nginx, rules: [{ host: web.example.com, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] } }] }
