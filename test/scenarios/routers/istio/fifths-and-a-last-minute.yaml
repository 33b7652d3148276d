scenario: five steps up to all traffic, the last one shorter, lose no request in a mesh
source: https://github.com/argoproj/argo-rollouts/issues/587
with:
  image: ghcr.io/acme/web:2
  deployment: web
  route: virtualservice/web
  weights: ""
  interval: ""
  steps: |
    - { weight: 20, interval: 30s }
    - { weight: 40, interval: 30s }
    - { weight: 60, interval: 30s }
    - { weight: 80, interval: 30s }
    - { weight: 100, interval: 10s }
  metrics: |
    - preset: auto
rps: 20
users: virtualservice/web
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
      containers: [{ name: web, image: ghcr.io/acme/web:1, ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: web }
spec: { hosts: [web], http: [{ route: [{ destination: { host: web } }] }] }
