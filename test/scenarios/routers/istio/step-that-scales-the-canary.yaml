scenario: a step that gives the canary a number of pods is told the keys of a step
source: https://github.com/argoproj/argo-rollouts/issues/4424
with:
  image: ghcr.io/acme/web:2
  deployment: web
  promote-at: last-step
  steps: |
    - { weight: 10, replicas: 2, approval: true }
    - { weight: 50, interval: 1m }
  metrics: |
    - preset: auto
users: virtualservice/web
ends: rejected invalid-config
shows: ["unknown key `replicas`", "`approval`"]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 1
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers:
        - name: web
          image: "ghcr.io/acme/web:1"
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: 8080 }] }
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: web }
spec:
  hosts: [web]
  http: [{ route: [{ destination: { host: web } }] }]
