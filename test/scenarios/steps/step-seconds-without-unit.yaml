scenario: steps whose times are bare seconds, as a Rollout has them, are told the unit
source: https://github.com/argoproj-labs/rollouts-plugin-trafficrouter-gatewayapi/pull/31
with:
  image: registry.example/web:2
  deployment: web
  weights: ""
  interval: ""
  steps: |
    - { weight: 20, interval: 10 }
    - { weight: 40, interval: 20 }
    - { weight: 60, interval: 5 }
    - { weight: 80 }
  metrics: |
    - preset: auto
users: httproute/web
ends: rejected invalid-config
shows: ["interval", "10s"]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
spec:
  replicas: 4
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
