scenario: of the nginx Ingresses of three tenants one is named, and the owner hears of the others
source: https://github.com/fluxcd/flagger/issues/1159
with:
  image: registry.example/web:2
  deployment: web
  route: nginx/web
  metrics: |
    - preset: auto
users: ingress/web
ends: promoted completed
shows: ["tenant-north", "tenant-south"]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers: [{ name: web, image: "registry.example/web:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata:
  name: web
spec:
  selector: { app: web }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web
spec:
  ingressClassName: nginx
  rules:
    - host: web.example
      http:
        paths:
          - { path: "/", pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: tenant-north
spec:
  ingressClassName: nginx
  rules:
    - host: tenant-north.example
      http:
        paths:
          - { path: "/", pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: tenant-south
spec:
  ingressClassName: nginx
  rules:
    - host: tenant-south.example
      http:
        paths:
          - { path: "/", pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }
