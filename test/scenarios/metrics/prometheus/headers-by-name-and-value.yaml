scenario: a list of names and values, as containers have their variables, reaches the store
source: https://github.com/argoproj/argo-rollouts/issues/2925
with:
  image: ghcr.io/acme/web:2
  deployment: web
  prometheus: "{{store}}"
  prometheus-headers: |
    - name: X-Scope-OrgID
      value: shop
    - name: Authorization
      value: Bearer sandbox-reader-52be07a1
  metrics: |
    - preset: auto
users: httproute/web
login: "Bearer sandbox-reader-52be07a1"
ends: promoted completed
hides: ["sandbox-reader-52be07a1"]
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
      containers: [{ name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec: { parentRefs: [{ name: web }], rules: [{ backendRefs: [{ name: web, port: 80 }] }] }
