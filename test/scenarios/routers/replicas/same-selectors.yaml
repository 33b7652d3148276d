scenario: "a Deployment with the same selector as its Service is promoted with `route: replicas`"
source: kubectl create deployment, then kubectl expose
with:
  image: registry.example/vote:2
  deployment: vote
  route: replicas
  weights: 25, 50
users: service/vote
ends: promoted completed
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: vote }
spec:
  replicas: 3
  selector: { matchLabels: { app: vote } }
  template:
    metadata: { labels: { app: vote } }
    spec:
      containers: [{ name: vote, image: "registry.example/vote:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: vote }
spec: { selector: { app: vote }, ports: [{ port: 80, targetPort: http }] }
