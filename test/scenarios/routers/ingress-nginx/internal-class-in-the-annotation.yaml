scenario: an app of the internal one of two controllers of nginx, whose class stands in the annotation, is found
source: https://github.com/kubernetes/ingress-nginx/issues/4723
with:
  image: registry.example/web:2
  deployment: web
  metrics: |
    - preset: auto
users: ingress/web
ends: promoted completed
shows:
- nginx/web
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  selector:
    matchLabels: {app: web, release: web}
  template:
    metadata:
      labels: {app: web, release: web, heritage: Tiller}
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
  selector: {app: web, release: web}
  ports:
  - {name: http, port: 80, targetPort: 8080}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web
  annotations: {kubernetes.io/ingress.class: nginx-internal}
spec:
  rules:
  - host: app.example.com
    http:
      paths:
      - path: /
        pathType: Prefix
        backend:
          service:
            name: web
            port: {number: 80}
