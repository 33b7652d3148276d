scenario: a Service that also routes to a Job's pod is rejected, and the error suggests a named `targetPort`
source: Helm charts that give one set of labels to all
with:
  image: registry.example/app:2
  deployment: app
ends: rejected ambiguous-service
rules: [service-shared]
shows: ["targetPort: http"]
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
spec: { selector: { app: app }, ports: [{ port: 80, targetPort: 8080 }] }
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
