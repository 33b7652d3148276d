scenario: an Ingress whose class annotation says internal is named as nginx, with a header for testers
source: https://github.com/kubernetes/ingress-nginx/issues/4218
with:
  image: registry.example/web:2
  deployment: web
  route: nginx/web
  preview: header release-channel=next
  allow: counted-preview
  metrics: |
    - preset: auto
users: ingress/web
ends: promoted completed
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
metadata:
  name: web
  annotations: {kubernetes.io/ingress.class: internal, kubernetes.io/ingress.allow-http: 'false', ingress.kubernetes.io/ssl-redirect: 'true'}
spec:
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
