scenario: a Deployment whose image Keel keeps at the newest tag is told that Keel goes past the steps
source: https://github.com/stakater/Reloader/issues/870
with:
  image: ghcr.io/acme/web:2
  deployment: web
ends: promoted completed
shows: ['keel.sh/policy']
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  annotations:
    keel.sh/policy: 'force'
    keel.sh/trigger: 'poll'
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers:
        - name: app
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  selector: { app: web }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules:
    - backendRefs: [{ name: web, port: 80 }]
