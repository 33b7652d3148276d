scenario: an Ingress with Traefik 1's `service-weights` annotation is rejected, and the error suggests an IngressRoute
source: https://github.com/traefik/traefik/issues/4494
base: [deployment, service]
ends: rejected route-not-found
rules: [route-none-found]
shows: [IngressRoute, "route: replicas"]
---
kind: Deployment
spec:
  template:
    spec:
      containers:
        - name: app
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: other }
spec:
  replicas: 2
  selector: { matchLabels: { app: other } }
  template:
    metadata: { labels: { app: other } }
    spec:
      containers:
        - name: app
          image: ghcr.io/acme/other:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: other }
spec:
  selector: { app: other }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web
  annotations:
    traefik.ingress.kubernetes.io/service-weights: '{web: 30, other: 70}'
spec:
  rules:
    - host: shop.example
      http:
        paths:
          - { path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }
          - { path: /, pathType: Prefix, backend: { service: { name: other, port: { number: 80 } } } }
