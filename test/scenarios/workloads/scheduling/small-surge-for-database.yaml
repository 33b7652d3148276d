scenario: twenty pods with a surge of a tenth are promoted at the last step, to spare the database
source: https://github.com/argoproj/argo-rollouts/issues/3284
with:
  image: registry.example/web:2
  deployment: web
  weights: 10, 20, 30, 40, 50
  promote-at: last-step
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
  replicas: 20
  strategy: { rollingUpdate: { maxSurge: 10%, maxUnavailable: 0% } }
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
  hosts: [shop.example]
  gateways: [istio-system/public]
  http:
    - route: [{ destination: { host: web } }]
