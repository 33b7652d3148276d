scenario: three pauses at one weight are refused with the one step that they make
source: https://github.com/argoproj/argo-rollouts/issues/3015
with:
  image: ghcr.io/acme/web:2
  deployment: web
  weights: ""
  interval: ""
  steps: |
    - { weight: 20, interval: 50s }
    - { weight: 20, interval: 40s }
    - { weight: 20, interval: 40s }
  metrics: |
    - preset: auto
users: httproute/web
ends: rejected invalid-config
shows:
  - "{ weight: 20, interval: 2m10s }"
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
      containers: [{ name: web, image: ghcr.io/acme/web:1, ports: [{ name: http, containerPort: 8080 }] }]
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
