scenario: an Ingress of a fork of nginx that has a total of weights of its own is named and split
source: https://github.com/alibaba/tengine-ingress/issues/111
with:
  image: ghcr.io/acme/web:2
  deployment: web
  route: nginx/web
ends: promoted completed
shows: ['Ingress shop/web-canary']
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers:
        - name: app
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  selector: { app: web }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web
  annotations:
    nginx.ingress.kubernetes.io/canary-weight-total: '1000'
    nginx.ingress.kubernetes.io/ssl-redirect: 'false'
spec:
  ingressClassName: opensource-ingress
  tls: [{ hosts: [shop.example], secretName: shop }]
  rules:
    - host: shop.example
      http:
        paths:
          - { path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }
