scenario: a VirtualService rule without a port splits both Service ports, and a bad version is rolled back
source: https://github.com/fluxcd/flagger/issues/263
base: [deployment, service, auto-metrics]
with:
  image: registry.example/web:2-bad50
users: virtualservice/web
ends: rolled-back metric-failed
rules: [preset-auto-selected]
---
kind: Deployment
spec:
  template:
    spec:
      containers:
      - name: web
        image: registry.example/web:1
        ports:
        - {name: http, containerPort: 8080}
        - {name: grpc, containerPort: 7070}
---
kind: Service
spec:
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
