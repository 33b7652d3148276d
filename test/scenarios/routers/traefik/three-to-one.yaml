scenario: the app with the larger share of an IngressRoute that splits 3:1 between two apps is promoted
source: https://github.com/cnych/qikqiak.com/issues/133
base: [deployment, service]
ends: promoted completed
rules: [route-weights-scaled, traefik-empty-services]
shows: [ingressroute/web]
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
