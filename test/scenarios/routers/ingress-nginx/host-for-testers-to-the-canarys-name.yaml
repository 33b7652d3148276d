scenario: an Ingress for testers that leads to the name of the canary Service is warned of
source: https://github.com/kubernetes/ingress-nginx/issues/8004
with:
  image: registry.example/web:2
  deployment: web
  metrics: |
    - preset: auto
users: ingress/web
ends: promoted completed
shows:
- Ingress testers
- web-canary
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
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: testers}
spec:
  ingressClassName: nginx
  rules:
  - host: next.shop.example
    http:
      paths:
      - path: /
        pathType: Prefix
        backend:
          service:
            name: web-canary
            port: {number: 80}
