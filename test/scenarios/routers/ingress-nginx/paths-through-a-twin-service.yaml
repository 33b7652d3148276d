scenario: a path that leads to the same pods through a twin Service stays on stable, with 25 of 50 requests a second
source: https://github.com/kubernetes/ingress-nginx/issues/4028
with:
  image: registry.example/web:2
  deployment: web
  service: web
  metrics: |
    - preset: auto
users: ingress/web
ends: promoted completed
shows:
- web-twin
- requests/s reached stable past the route
hides:
- 90 requests/s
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
apiVersion: v1
kind: Service
metadata: {name: web-twin}
spec:
  selector: {app: web}
  ports:
  - {name: http, port: 80, targetPort: http}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: web}
spec:
  ingressClassName: nginx
  rules:
  - host: shop.example
    http:
      paths:
      - path: /
        pathType: Prefix
        backend:
          service:
            name: web
            port: {number: 80}
      - path: /hello
        pathType: Prefix
        backend:
          service:
            name: web-twin
            port: {number: 80}
