scenario: releasing `latest` again ends as unchanged only after its digest is compared
source: docker push app:latest, then the same workflow again
with:
  image: registry.example/app:latest
  deployment: app
ends: unchanged already-running
shows: [latest, 'sha256:']
hides: [image-mutable-tag]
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
      containers: [{ name: app, image: "registry.example/app:latest", imagePullPolicy: Always, ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: app }
spec: { selector: { app: app }, ports: [{ port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: app }
spec:
  parentRefs: [{ name: web }]
  rules:
    - backendRefs: [{ name: app, port: 80 }]
