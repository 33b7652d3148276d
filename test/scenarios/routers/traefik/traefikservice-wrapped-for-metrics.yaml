scenario: a Service that is wrapped in a TraefikService of its own, inside the weighted one, is found there
source: https://github.com/traefik/traefik/issues/8661
with:
  image: registry.example/web:2
  deployment: web
ends: promoted completed
shows:
- web-counted
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
    spec:
      containers:
      - name: web
        image: registry.example/web:1
        ports:
        - {containerPort: 8080}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  selector: {app: web}
  ports:
  - {name: http, port: 80, targetPort: 8080}
---
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata: {name: web}
spec:
  routes:
  - kind: Rule
    match: Host(`shop.example`)
    services:
    - {kind: TraefikService, name: web}
---
apiVersion: traefik.io/v1alpha1
kind: TraefikService
metadata: {name: web}
spec:
  weighted:
    services:
    - {kind: TraefikService, name: web-counted, weight: 100}
---
apiVersion: traefik.io/v1alpha1
kind: TraefikService
metadata: {name: web-counted}
spec:
  weighted:
    services:
    - {name: web, port: 80, weight: 1}
