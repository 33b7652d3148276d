scenario: the step and the greatest weight of Flagger in the config file are told the key that they are here
source: https://github.com/fluxcd/flagger/issues/997
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - preset: auto
files:
  .github/canary.yml: |
    interval: 1m
    stepWeight: 20
    maxWeight: 50
users: httproute/web
ends: rejected invalid-config
shows: ["stepWeight", "maxWeight", "`weights: "]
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
