scenario: a Mapping of Emissary with its timeout is found and split
source: https://github.com/argoproj/argo-rollouts/issues/972
with:
  image: ghcr.io/acme/web:2
  deployment: web
ends: promoted completed
shows: ['mapping/web']
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers:
        - { name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: getambassador.io/v3alpha1
kind: Mapping
metadata: { name: web }
spec: { hostname: shop.example, prefix: /, service: "web:80", timeout_ms: 10000 }
