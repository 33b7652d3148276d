scenario: a regular expression for the header of chosen users would choose nobody, and is refused
source: https://github.com/fluxcd/flagger/pull/546
with:
  image: registry.example/web:2
  deployment: web
  route: nginx/web
  match: header x-user=.*staff.*
  allow: counted-preview
  metrics: |
    - preset: auto
users: ingress/web
ends: rejected invalid-config
shows:
- match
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
