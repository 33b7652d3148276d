scenario: "a bad version is found through a Thanos that wants a token and the namespace as a parameter"
source: https://github.com/snapp-incubator/thanos-federate-proxy/pull/8
with:
  image: registry.example/web:2-bad50
  deployment: web
  prometheus: "{{store}}?namespace=shop"
  prometheus-headers: |
    Authorization: Bearer sha256~sandbox-reader-7c41d9e2
  metrics: |
    - preset: auto
users: httproute/web
ends: rolled-back metric-failed
login: "Bearer sha256~sandbox-reader-7c41d9e2"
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
