scenario: an expression of GitHub that nothing fills in is not released in silence
source: manifests that a workflow applies as they are
with:
  command: plan
  image: ghcr.io/acme/web:2
  deployment: web
  manifest: w.yml
files:
  w.yml: |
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
            - { name: web, image: "ghcr.io/acme/web:1", env: [{ name: DB_HOST, value: "${{ secrets.DB_HOST }}" }], ports: [{ name: http, containerPort: 8080 }] }
ends: planned planned
shows: [DB_HOST, fills in]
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
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec: { parentRefs: [{ name: web }], rules: [{ backendRefs: [{ name: web, port: 80 }] }] }
