scenario: an old server with a protocol of its own is split by connections
source: https://github.com/fluxcd/flagger/issues/1021
with:
  image: registry.example/web:2
  deployment: web
ends: promoted completed
shows:
- connections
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
        - {name: tcp-rpc, containerPort: 7100}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  selector: {app: web}
  ports:
  - {name: tcp-rpc, port: 7100}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: web}
spec:
  hosts: [web]
  tcp:
  - match:
    - {port: 7100}
    route:
    - destination:
        host: web
        port: {number: 7100}
