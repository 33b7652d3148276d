scenario: a VirtualService for every host that sets the forwarded headers
source: https://github.com/fluxcd/flagger/issues/347
with:
  image: registry.example/web:2
  deployment: web
  metrics: |
    - preset: auto
users: virtualservice/web
ends: promoted completed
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
apiVersion: networking.istio.io/v1beta1
kind: VirtualService
metadata:
  name: web
spec:
  hosts: ["*"]
  gateways: [istio-system/public]
  http:
    - headers: { request: { set: { x-forwarded-proto: https, x-forwarded-port: "443" } } }
      route: [{ destination: { host: web, port: { number: 80 } } }]
