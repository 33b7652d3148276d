scenario: testers get a preview on a rule that has three matches, by a query parameter, a method and a path
source: https://github.com/argoproj-labs/rollouts-plugin-trafficrouter-gatewayapi/issues/143
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - preset: auto
  preview: header x-canary=always
users: httproute/web
ends: promoted completed
shows: ["x-canary"]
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
    - matches:
        - queryParams: [{ name: tenant, value: inner }]
        - { method: POST, path: { type: Exact, value: /orders } }
        - path: { type: PathPrefix, value: / }
      backendRefs: [{ name: web, port: 80 }]
