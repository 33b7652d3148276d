scenario: the plan for 70 and 95 % beside two pods says how many pods that takes
source: https://github.com/argoproj/argo-rollouts/issues/2281
with:
  image: ghcr.io/acme/web:2
  deployment: web
  command: plan
  route: replicas
  weights: 70, 95
  interval: 180s
users: service/web
ends: planned planned
shows: ["up to 41 pods"]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata:
      labels: { app: web }
    spec:
      containers:
        - name: web
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  selector: { app: web }
  ports: [{ name: http, port: 80, targetPort: http }]
