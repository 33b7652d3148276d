scenario: an IngressRoute that splits three to one between two apps, of which the larger is released
source: https://github.com/cnych/qikqiak.com/issues/133
with:
  image: ghcr.io/acme/web:2
  deployment: web
ends: promoted completed
shows: [ingressroute/web]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata:
      labels: { app: web }
    spec:
      containers:
        - name: web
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
apiVersion: apps/v1
kind: Deployment
metadata: { name: next }
spec:
  replicas: 1
  selector: { matchLabels: { app: next } }
  template:
    metadata:
      labels: { app: next }
    spec:
      containers:
        - name: web
          image: ghcr.io/acme/next:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: next }
spec:
  selector: { app: next }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata: { name: web }
spec:
  entryPoints: [websecure]
  routes:
    - kind: Rule
      match: Host(`shop.example`)
      services:
        - { name: web, port: 80, weight: 3 }
        - { name: next, port: 80, weight: 1 }
