scenario: a step with a duration is told the key that it is here
source: https://github.com/argoproj/argo-rollouts/issues/1713
with:
  image: ghcr.io/acme/web:2
  deployment: web
  weights: ''
  interval: ''
  steps: |
    - weight: 10
      duration: 600s
    - weight: 40
      duration: 600s
users: httproute/web
ends: rejected invalid-config
shows: [duration, "`interval`"]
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
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules:
    - backendRefs: [{ name: web, port: 80 }]
