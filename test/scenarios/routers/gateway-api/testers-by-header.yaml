scenario: a rule that sends testers by a header to a Deployment of their own
source: https://github.com/argoproj-labs/rollouts-plugin-trafficrouter-gatewayapi/issues/158
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - preset: auto
users: httproute/web
ends: promoted completed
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
      containers: [{ name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web-next }
spec:
  replicas: 1
  selector: { matchLabels: { app: web-next } }
  template:
    metadata: { labels: { app: web-next } }
    spec:
      containers: [{ name: web-next, image: "ghcr.io/acme/web-next:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web-next }
spec: { selector: { app: web-next }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules:
    - { matches: [{ headers: [{ name: X-Tester, value: "yes" }] }], backendRefs: [{ name: web-next, port: 80 }] }
    - backendRefs: [{ name: web, port: 80 }]
