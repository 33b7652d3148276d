scenario: an IngressRoute whose error pages come from the same Service over TLS is released
source: https://github.com/traefik/traefik/issues/13042
with:
  image: registry.example/web:2
  deployment: web
ends: promoted completed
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
        - {name: https, containerPort: 8443}
---
apiVersion: v1
kind: Service
metadata:
  name: web
  annotations: {traefik.ingress.kubernetes.io/service.serverstransport: shop-inner@kubernetescrd}
spec:
  selector: {app: web}
  ports:
  - {name: https, port: 443, targetPort: https}
---
apiVersion: traefik.io/v1alpha1
kind: Middleware
metadata: {name: pages}
spec:
  errors:
    status: [500-599]
    query: /errors/{status}.html
    service: {name: web, port: 443, serversTransport: inner}
---
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata: {name: web}
spec:
  routes:
  - kind: Rule
    match: Host(`shop.example`)
    middlewares:
    - {name: pages}
    services:
    - {name: web, port: 443, serversTransport: inner}
