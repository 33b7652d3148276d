scenario: the second of two weighted backends, each with its own header filter, is promoted
source: https://github.com/envoyproxy/gateway/issues/5230
with:
  image: ghcr.io/acme/web:2
  deployment: second
users: httproute/web
ends: promoted completed
rules: [route-weights-scaled]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: first }
spec:
  replicas: 1
  selector: { matchLabels: { app: first } }
  template:
    metadata: { labels: { app: first } }
    spec:
      containers:
        - name: app
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: first }
spec:
  selector: { app: first }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: second }
spec:
  replicas: 1
  selector: { matchLabels: { app: second } }
  template:
    metadata: { labels: { app: second } }
    spec:
      containers:
        - name: app
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: second }
spec:
  selector: { app: second }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules:
    - backendRefs:
        - name: first
          port: 80
          weight: 99
          filters: [{ type: RequestHeaderModifier, requestHeaderModifier: { set: [{ name: x-backend, value: first }] } }]
        - name: second
          port: 80
          weight: 1
          filters: [{ type: RequestHeaderModifier, requestHeaderModifier: { set: [{ name: x-backend, value: second }] } }]
