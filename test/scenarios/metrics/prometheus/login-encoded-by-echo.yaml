scenario: "a login that echo has encoded with a line end is refused with the input that holds it"
source: https://github.com/robusta-dev/krr/issues/335
with:
  image: registry.example/web:2
  deployment: web
  prometheus: "{{store}}"
  prometheus-headers: |
    Authorization: Basic cmVsZWFzZS1yZWFkZXI6cGx1bS10cmVlLTQ0NzEK
  metrics: |
    - preset: auto
users: httproute/web
ends: rejected metrics-unreachable
login: "Basic cmVsZWFzZS1yZWFkZXI6cGx1bS10cmVlLTQ0NzE="
shows: ["prometheus-headers"]
hides: ["cmVsZWFzZS1yZWFkZXI6cGx1bS10cmVlLTQ0NzEK", "plum-tree-4471"]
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
