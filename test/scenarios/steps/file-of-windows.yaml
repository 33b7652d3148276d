scenario: a config file called canary.yaml, with Windows line ends and quotes, is read
source: the settings of Notepad
with:
  image: "\"registry.example/web:2\""
users: httproute/web
files:
  .github/canary.yaml: "\uFEFFdeployment: web\r\nroute: HTTPRoute/web\r\nweights: 20% 50%\r\nmetrics:\r\n  - preset: auto\r\n"
ends: promoted completed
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
