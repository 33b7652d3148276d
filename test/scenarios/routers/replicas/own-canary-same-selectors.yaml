scenario: a `canary-deployment` with stable's selector and one extra pod label gets its share of the pods
source: kubernetes.io, "Canary deployments", with the selector of the first Deployment left as it was
with:
  image: registry.example/guestbook:2
  deployment: guestbook
  canary-deployment: guestbook-next
  route: replicas
  weights: 25, 50
users: service/guestbook
ends: promoted completed
rules: [pair-capacity]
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
    metadata: { labels: { app: guestbook, track: canary } }
    spec:
      containers: [{ name: web, image: "registry.example/guestbook:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: guestbook }
spec: { selector: { app: guestbook }, ports: [{ port: 80, targetPort: http }] }
