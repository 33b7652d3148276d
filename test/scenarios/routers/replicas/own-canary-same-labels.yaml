scenario: a `canary-deployment` with the same labels as stable is rejected, and the error shows a patch that adds one
source: kubernetes.io, "Canary deployments", with the selector of the first Deployment left as it was
with:
  image: registry.example/guestbook:2
  deployment: guestbook
  canary-deployment: guestbook-next
  route: replicas
  weights: 25, 50
ends: rejected unsafe-labels
rules: [pair-same-labels]
shows: [patch deployment guestbook-next]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: guestbook }
spec:
  replicas: 3
  selector: { matchLabels: { app: guestbook } }
  template:
    metadata: { labels: { app: guestbook } }
    spec:
      containers: [{ name: web, image: "registry.example/guestbook:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: guestbook-next }
spec:
  replicas: 1
  selector: { matchLabels: { app: guestbook } }
  template:
    metadata: { labels: { app: guestbook } }
    spec:
      containers: [{ name: web, image: "registry.example/guestbook:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: guestbook }
spec: { selector: { app: guestbook }, ports: [{ port: 80, targetPort: http }] }
