scenario: a tag with the v that the registry does not have goes back, and is named
source: https://github.com/treflehq/trefle-api/pull/380
with:
  image: ghcr.io/acme/web:v2.6.0-missing
  deployment: web
  metrics: |
    - preset: auto
users: httproute/web
ends: rolled-back canary-not-ready
shows: ["v2.6.0-missing", "pull"]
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
        - name: web
          image: ghcr.io/acme/web:2.5.0
          ports: [{ name: http, containerPort: 8080 }]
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
