scenario: a destination in the mesh that names neither of two ports is split
source: https://github.com/fluxcd/flagger/issues/1387
with:
  image: ghcr.io/acme/web:2
  deployment: web
ends: promoted completed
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
        - name: web
          image: ghcr.io/acme/web:1
          ports: [{ name: grpc, containerPort: 5555 }, { name: http-metrics, containerPort: 5556 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  selector: { app: web }
  ports:
    - { name: grpc, port: 5555, targetPort: grpc }
    - { name: http-metrics, port: 5556, targetPort: http-metrics }
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: web }
spec:
  hosts: [web]
  gateways: [mesh]
  http: [{ route: [{ destination: { host: web } }] }]
