scenario: two images without the names of their containers go to those that have their repositories
source: https://github.com/microsoft/azure-pipelines-tasks/issues/12064
with:
  image: |
    registry.example/web:2
    registry.example/web-assets:2
  deployment: web
  namespace: shop
  metrics: |
    - preset: auto
  manifest: k8s/app.yaml
users: ingress/web
ends: promoted completed
shows:
- web:2
- web-assets:2
files:
  k8s/app.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata:
      name: web
    spec:
      replicas: 2
      selector:
        matchLabels:
          app: web
      template:
        metadata:
          labels:
            app: web
        spec:
          containers:
          - name: web
            image: registry.example/web
            ports:
            - containerPort: 8080
          - name: assets
            image: registry.example/web-assets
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
      - {name: assets, image: 'registry.example/web-assets:1'}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  selector: {app: web}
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
            name: web
            port: {number: 80}
