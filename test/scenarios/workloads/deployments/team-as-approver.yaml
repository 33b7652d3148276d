scenario: a team cannot approve, and its members can
source: https://github.com/trstringer/manual-approval/issues/101
with:
  image: registry.example/web:2
  deployment: web
  approvers: octocat,acme/release-managers
  steps: |
    - { weight: 20, interval: 3s, approval: true }
  metrics: |
    - preset: auto
users: httproute/web
ends: rejected invalid-config
shows:
  - "write the logins of its members"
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
      containers: [{ name: web, image: "registry.example/web:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules: [{ backendRefs: [{ name: web, port: 80 }] }]
