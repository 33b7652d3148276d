scenario: the steps 5 and 100 of a Rollout without a router, where 100 means the promotion
source: https://github.com/argoproj/argo-rollouts/issues/1966
with:
  image: registry.example/web:2
  deployment: web
  route: replicas
  weights: 5, 100
  interval: 20s
  metrics: |
    - preset: auto
users: service/web
ends: rejected invalid-config
shows: ["weights", "100"]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
spec:
  replicas: 24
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
