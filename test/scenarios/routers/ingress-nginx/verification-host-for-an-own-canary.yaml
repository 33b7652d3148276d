scenario: a `canary-deployment` with its own Service and verification host is promoted through ingress-nginx
source: https://github.com/kubernetes/ingress-nginx/issues/6230
base: [deployment-own-registry, service, ingress]
with:
  route: nginx/web
  canary-deployment: web-verification
users: ingress/web
ends: promoted completed
rules: [pair-direct-service, router-end-of-life]
---
kind: Ingress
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
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web-verification}
spec:
  replicas: 1
  selector:
    matchLabels: {app: web-verification}
  template:
    metadata:
      labels: {app: web-verification}
    spec:
      containers:
      - name: web
        image: registry.example/web:1
        ports:
        - {name: http, containerPort: 8080}
---
apiVersion: v1
kind: Service
metadata: {name: web-verification}
spec:
  selector: {app: web-verification}
  ports:
  - {name: http, port: 80, targetPort: http}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: web-verification}
spec:
  ingressClassName: nginx
  rules:
  - host: verify.example.com
    http:
      paths:
      - path: /
        pathType: Prefix
        backend:
          service:
            name: web-verification
            port: {number: 80}
