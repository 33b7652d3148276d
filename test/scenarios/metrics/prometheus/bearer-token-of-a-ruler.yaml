scenario: "a token is given under the key that it has in the configuration of a Thanos Ruler"
source: https://github.com/thanos-io/thanos/issues/5263
with:
  image: registry.example/web:2
  deployment: web
  prometheus: "{{store}}"
  prometheus-headers: |
    bearer_token: "sandbox-reader-7c41d9e2"
  metrics: |
    - preset: auto
users: httproute/web
ends: promoted completed
login: "Bearer sandbox-reader-7c41d9e2"
hides: ["sandbox-reader-7c41d9e2"]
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
