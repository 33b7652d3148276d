scenario: a Service that remaps two ports and leaves out that of a statsd container is split on both
source: https://github.com/fluxcd/flagger/issues/927
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - preset: auto
users: virtualservice/web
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
        - name: statsd
          image: prom/statsd-exporter:v0.28.0
          ports: [{ containerPort: 9125, protocol: UDP }]
        - name: web
          image: ghcr.io/acme/web:1
          ports: [{ containerPort: 8210 }, { containerPort: 8211 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  selector: { app: web }
  ports:
    - { name: http, port: 80, targetPort: 8210 }
    - { name: grpc, port: 81, targetPort: 8211 }
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: web }
spec:
  hosts: [web]
  gateways: [mesh]
  http:
    - { match: [{ port: 81 }], route: [{ destination: { host: web, port: { number: 81 } } }] }
    - { route: [{ destination: { host: web, port: { number: 80 } } }] }
