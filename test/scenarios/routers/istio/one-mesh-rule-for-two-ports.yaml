scenario: a rule without a port splits the calls of both ports of a Service
source: https://github.com/fluxcd/flagger/issues/263
with:
  image: registry.example/web:2-bad50
  deployment: web
  metrics: |
    - preset: auto
users: virtualservice/web
ends: rolled-back metric-failed
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
    spec:
      containers:
      - name: web
        image: registry.example/web:1
        ports:
        - {name: http, containerPort: 8080}
        - {name: grpc, containerPort: 7070}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  selector: {app: web}
  ports:
  - {name: http, port: 8080}
  - {name: grpc, port: 7070}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: web}
spec:
  hosts: [web]
  gateways: [mesh]
  http:
  - route:
    - destination: {host: web}
