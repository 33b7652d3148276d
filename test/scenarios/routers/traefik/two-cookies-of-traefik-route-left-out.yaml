scenario: a TraefikService with a cookie for the version and one for the pod is found behind its IngressRoute
source: https://github.com/traefik/traefik/issues/7767
with:
  image: registry.example/web:2
  deployment: web
ends: promoted completed
shows:
- traefikservice/web
- cookie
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
        - {name: http, containerPort: 8080}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  selector: {app: web}
  ports:
  - {name: http, port: 80, targetPort: http}
---
apiVersion: traefik.io/v1alpha1
kind: TraefikService
metadata: {name: web}
spec:
  weighted:
    sticky:
      cookie: {name: outer}
    services:
    - name: web
      kind: Service
      port: 80
      weight: 1
      sticky:
        cookie: {name: inner}
---
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata: {name: web}
spec:
  routes:
  - kind: Rule
    match: Host(`shop.example`) && PathPrefix(`/app`)
    services:
    - {name: web, kind: TraefikService}
