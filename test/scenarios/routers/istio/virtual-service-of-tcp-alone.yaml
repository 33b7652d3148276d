scenario: a TCP-only VirtualService is promoted with a warning that it splits connections
source: https://github.com/fluxcd/flagger/issues/1021
base: [deployment-own-registry, service]
ends: promoted completed
rules: [route-splits-connections]
---
kind: Deployment
spec:
  template:
    spec:
      containers:
      - name: web
        image: registry.example/web:1
        ports:
        - {name: tcp-rpc, containerPort: 7100}
---
kind: Service
spec:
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
