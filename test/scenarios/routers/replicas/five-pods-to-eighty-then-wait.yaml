scenario: five pods go through 20, 50 and 80 % by their number, and the job ends there for a person
source: https://github.com/argoproj/argo-rollouts/issues/1068
with:
  image: registry.example/web:2
  deployment: web
  service: web
  route: replicas
  weights: 20, 50, 80
  until: 80
  metrics: |
    - preset: auto
users: service/web
ends: paused paused
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
spec:
  replicas: 5
  strategy: { rollingUpdate: { maxSurge: 5, maxUnavailable: 0 } }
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
apiVersion: v1
kind: Service
metadata:
  name: web-preview
spec:
  selector: { app: web }
  ports: [{ name: http, port: 80, targetPort: http }]
