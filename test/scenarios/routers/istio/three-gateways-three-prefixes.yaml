scenario: a bad version goes back on three VirtualServices, each with its gateway and prefix
source: https://github.com/fluxcd/flagger/issues/1632
with:
  image: registry.example/web:2-bad50
  deployment: web
  route: |
    virtualservice/web
    virtualservice/partners
    virtualservice/office
  metrics: |
    - preset: auto
users: virtualservice/web
ends: rolled-back metric-failed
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
  hosts: [web.example]
  gateways: [istio-system/web]
  http:
    - match: [{ uri: { prefix: / } }]
      route: [{ destination: { host: web } }]
---
apiVersion: networking.istio.io/v1beta1
kind: VirtualService
metadata:
  name: partners
spec:
  hosts: [partners.example]
  gateways: [istio-system/partners]
  http:
    - match: [{ uri: { prefix: /apps/web } }]
      route: [{ destination: { host: web } }]
---
apiVersion: networking.istio.io/v1beta1
kind: VirtualService
metadata:
  name: office
spec:
  hosts: [office.example]
  gateways: [istio-system/office]
  http:
    - match: [{ uri: { prefix: /web } }]
      route: [{ destination: { host: web } }]
