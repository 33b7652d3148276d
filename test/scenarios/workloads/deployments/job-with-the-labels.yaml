scenario: a Job's pod that has the app's labels but cannot receive traffic does not block the release
source: Helm charts that give one set of labels to all
with:
  image: registry.example/app:2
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
      containers: [{ name: app, image: "registry.example/app:1", ports: [{ name: http, containerPort: 8080 }] }]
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
---
apiVersion: batch/v1
kind: Job
metadata: { name: cleanup }
spec:
  template:
    metadata: { labels: { app: app } }
    spec: { restartPolicy: Never, containers: [{ name: cleanup, image: "registry.example/app:1" }] }
