scenario: a pattern for the IDs of chosen users is refused, because as an exact value it would choose nobody
source: https://github.com/fluxcd/flagger/issues/901
with:
  image: registry.example/web:2
  deployment: web
  match: header x-user-id=^[0-3]
  match-for: 10s
  weights: 20, 50
  metrics: |
    - preset: auto
users: virtualservice/web
ends: rejected invalid-config
shows: ["match"]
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
  hosts: [shop.example]
  gateways: [istio-system/public]
  http:
    - route: [{ destination: { host: web } }]
