scenario: a bad version goes back behind one Ingress whose two paths lead to two ports of the Service
source: https://github.com/rancher/rancher/issues/25903
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web
  metrics: |
    - preset: auto
users: ingress/web
ends: rolled-back metric-failed
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata:
      labels: { app: web }
    spec:
      containers:
        - name: web
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }, { name: admin, containerPort: 8081 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  selector: { app: web }
  ports: [{ name: http, port: 80, targetPort: http }, { name: http-admin, port: 81, targetPort: admin }]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web }
spec:
  ingressClassName: nginx
  rules:
    - host: shop.example
      http:
        paths:
          - { path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }
          - { path: /admin, pathType: Prefix, backend: { service: { name: web, port: { number: 81 } } } }
