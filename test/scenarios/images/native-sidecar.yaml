scenario: an image without a container name goes to the app, not to its native sidecar
source: kubernetes.io, "Sidecar Containers"
with:
  image: ghcr.io/acme/app:2
  deployment: app
users: httproute/app
ends: promoted completed
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: app }
spec:
  replicas: 2
  selector: { matchLabels: { app: app } }
  template:
    metadata: { labels: { app: app } }
    spec:
      initContainers: [{ name: logshipper, image: "alpine:3.22", restartPolicy: Always, ports: [{ name: logs, containerPort: 9000 }] }]
      containers: [{ name: app, image: "ghcr.io/acme/app:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: app }
spec: { selector: { app: app }, ports: [{ name: http, port: 80, targetPort: http }, { name: logs, port: 9000, targetPort: logs }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: app }
spec:
  parentRefs: [{ name: web }]
  rules: [{ backendRefs: [{ name: app, port: 80 }] }]
