scenario: the preset of nginx is refused where only the pods are scraped
source: https://github.com/fluxcd/flagger/issues/1689
with:
  image: registry.example/web:2
  deployment: web
  metrics: |
    - preset: nginx
relabel:
- source_labels:
  - __name__
  regex: nginx_.*
  action: drop
users: ingress/web
ends: rejected metric-not-found
shows:
- nginx_ingress_controller_requests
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
