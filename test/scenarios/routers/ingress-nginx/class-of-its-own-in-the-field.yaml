scenario: an Ingress whose class stands only in its field, and is not plain nginx, has a bad version rolled back
source: https://github.com/argoproj/argo-rollouts/issues/1425
with:
  image: registry.example/web:2-bad50
  deployment: web
  route: ingress/web
  metrics: |
    - preset: auto
users: ingress/web
ends: rolled-back metric-failed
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
  ingressClassName: nginx-external
  rules:
  - host: app.example.com
    http:
      paths:
      - path: /
        pathType: ImplementationSpecific
        backend:
          service:
            name: web
            port: {name: http}
