scenario: a chart with a Service and an Ingress of their own for websockets tells who stays on stable
source: https://github.com/keephq/helm-charts/pull/53
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - preset: auto
  route: nginx/web
users: ingress/web
ends: promoted completed
shows: ["web-socket"]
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
          ports: [{ name: http, containerPort: 8080 }, { name: ws, containerPort: 6001 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  selector: { app: web }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: v1
kind: Service
metadata: { name: web-socket }
spec:
  selector: { app: web }
  ports: [{ name: ws, port: 6001, targetPort: ws }]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web }
spec:
  ingressClassName: nginx
  rules:
    - host: web.example
      http:
        paths:
          - { path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web-socket
  annotations:
    nginx.ingress.kubernetes.io/proxy-read-timeout: "3600"
spec:
  ingressClassName: nginx
  rules:
    - host: web.example
      http:
        paths:
          - { path: /websocket, pathType: Prefix, backend: { service: { name: web-socket, port: { number: 6001 } } } }
