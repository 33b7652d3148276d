scenario: tenants whose Ingress leads to a second Service are said to stay on stable in a blue-green release
source: https://github.com/argoproj/argo-rollouts/issues/2641
with:
  image: registry.example/web:2
  deployment: web
  strategy: blue-green
  service: web
  weights: '20'
  keep-stable: 10s
  metrics: |
    - preset: auto
users: ingress/web
ends: promoted completed
shows:
- web-preview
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
metadata: {name: web-preview}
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
metadata: {name: early}
spec:
  ingressClassName: nginx
  rules:
  - host: early.shop.example
    http:
      paths:
      - path: /
        pathType: Prefix
        backend:
          service:
            name: web-preview
            port: {number: 80}
