scenario: an Ingress that k8s-deploy left pointing to the green Service is rejected, and the error names that Service
source: Azure/k8s-deploy, README.md
base: [deployment-own-registry, auto-metrics]
with:
  namespace: shop
  route: nginx/web
users: ingress/web
ends: rejected route-not-found
rules: [preset-no-data, route-no-stable-backend, router-end-of-life]
shows: [web-green]
---
kind: Deployment
spec:
  selector:
    matchLabels: { k8s.deploy.color: None }
  template:
    metadata:
      labels: { k8s.deploy.color: None }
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
  selector: {app: web, k8s.deploy.color: None}
  ports:
  - {port: 80, targetPort: 8080}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web-green}
spec:
  replicas: 2
  selector:
    matchLabels: {app: web, k8s.deploy.color: green}
  template:
    metadata:
      labels: {app: web, k8s.deploy.color: green}
    spec:
      containers:
      - name: web-green
        image: registry.example/web:1.1
        ports:
        - {containerPort: 8080}
---
apiVersion: v1
kind: Service
metadata: {name: web-green}
spec:
  selector: {app: web, k8s.deploy.color: green}
  ports:
  - {port: 80, targetPort: 8080}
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
            name: web-green
            port: {number: 80}
