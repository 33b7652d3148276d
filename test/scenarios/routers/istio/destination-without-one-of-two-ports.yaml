scenario: a mesh destination without a port is split when the Service has two ports
source: https://github.com/fluxcd/flagger/issues/1387
base: [deployment, service]
ends: promoted completed
---
kind: Deployment
spec:
  template:
    spec:
      containers:
        - name: web
          image: ghcr.io/acme/web:1
          ports: [{ name: grpc, containerPort: 5555 }, { name: http-metrics, containerPort: 5556 }]
---
kind: Service
spec:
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
