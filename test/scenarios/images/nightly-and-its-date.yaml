scenario: of the tags nightly and nightly with a date, the dated one is released
source: https://github.com/grimmory-tools/grimmory/pull/1002
with:
  image: |
    ghcr.io/acme/web:nightly
    ghcr.io/acme/web:nightly-20260430
  deployment: web
  metrics: |
    - preset: auto
users: httproute/web
ends: promoted completed
shows: ["nightly-20260430"]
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
          image: ghcr.io/acme/web:nightly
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
