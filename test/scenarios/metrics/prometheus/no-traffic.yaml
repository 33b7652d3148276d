scenario: nobody calls the new shop yet
source: docs/recipes.md
with:
  image: registry.example/web:2
  deployment: web
  prometheus: service://monitoring/prometheus:9090
  metrics: |
    - preset: auto
ends: rejected metric-not-found
shows:
  - "nothing was touched: `preset: auto` found nothing of stable in the store that it could judge by"
  - "→ see that stable gets requests and is scraped"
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
      containers: [{ name: web, image: "registry.example/web:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules: [{ backendRefs: [{ name: web, port: 80 }] }]
