scenario: two values of one header for chosen users are refused, and neither is dropped in silence
source: https://github.com/argoproj-labs/rollouts-plugin-trafficrouter-gatewayapi/issues/215
with:
  image: registry.example/web:2
  deployment: web
  match: |
    header x-group=staff
    header x-group=beta
  metrics: |
    - preset: auto
users: httproute/web
ends: rejected invalid-config
shows: ["match"]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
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
metadata:
  name: web
spec:
  selector: { app: web }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: web
spec:
  parentRefs: [{ name: web }]
  hostnames: [shop.example]
  rules:
    - backendRefs: [{ name: web, port: 80 }]
