scenario: an Ingress of an nginx that reads annotations under another prefix is told of it in the plan
source: https://github.com/fluxcd/flagger/pull/293
with:
  image: registry.example/web:2
  deployment: web
  command: plan
  route: nginx/web
ends: planned planned
shows: ["prefix"]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers: [{ name: web, image: "registry.example/web:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata:
  name: web
spec:
  selector: { app: web }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web
  annotations:
    edge.ingress.example/proxy-body-size: '8m'
    edge.ingress.example/ssl-redirect: 'true'
spec:
  ingressClassName: edge
  rules:
    - host: web.example
      http:
        paths:
          - { path: "/", pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }
