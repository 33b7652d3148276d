scenario: blue-green with an active and a preview Service and no router is refused with what is missing
source: https://github.com/argoproj/argo-rollouts/issues/2488
with:
  image: registry.example/web:2
  deployment: web
  service: web-active
  strategy: blue-green
  weights: ""
  keep-stable: 900s
  metrics: |
    - preset: auto
users: service/web-active
ends: rejected route-not-found
shows: ["web-active"]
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
  name: web-active
spec:
  selector: { app: web }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: v1
kind: Service
metadata:
  name: web-preview
spec:
  selector: { app: web }
  ports: [{ name: http, port: 80, targetPort: http }]
