scenario: "a generated password with colons, a pipe and brackets reaches the store as it is"
source: https://github.com/NETWAYS/check_prometheus/issues/130
with:
  image: registry.example/web:2
  deployment: web
  prometheus: "{{store}}"
  prometheus-headers: |
    username: release-reader
    password: [k7:Vq|x}2#mT(9:zR
  metrics: |
    - preset: auto
users: httproute/web
ends: promoted completed
login: "Basic cmVsZWFzZS1yZWFkZXI6W2s3OlZxfHh9MiNtVCg5OnpS"
hides: ["[k7:Vq|x}2#mT(9:zR"]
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
