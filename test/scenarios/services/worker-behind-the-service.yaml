scenario: a Service that also routes to a worker Deployment's pods is rejected
source: Rails and Django charts, one set of labels for web and worker
with:
  image: ghcr.io/acme/app:2
  deployment: app-web
ends: rejected ambiguous-service
rules: [service-shared, image-worker-left-behind]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: app-web }
spec:
  replicas: 2
  selector: { matchLabels: { app: app, process: web } }
  template:
    metadata: { labels: { app: app, process: web } }
    spec: { containers: [{ name: web, image: "ghcr.io/acme/app:1", ports: [{ name: http, containerPort: 3000 }] }] }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: app-worker }
spec:
  replicas: 1
  selector: { matchLabels: { app: app, process: worker } }
  template:
    metadata: { labels: { app: app, process: worker } }
    spec: { containers: [{ name: worker, image: "ghcr.io/acme/app:1", command: [bundle, exec, sidekiq] }] }
---
apiVersion: v1
kind: Service
metadata: { name: app }
spec: { selector: { app: app }, ports: [{ port: 80, targetPort: 3000 }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: app }
spec:
  parentRefs: [{ name: web }]
  rules: [{ backendRefs: [{ name: app, port: 80 }] }]
