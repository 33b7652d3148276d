scenario: a match in the form of Istio is refused with the line that it is here
source: https://github.com/fluxcd/flagger/issues/517
with:
  image: registry.example/web:2
  deployment: web
  route: virtualservice/web
  match: |
    - headers:
        x-group:
          exact: "early"
ends: rejected invalid-config
shows:
- match
- x-group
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
        - {containerPort: 8080}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  selector: {app: web}
  ports:
  - {name: http, port: 80, targetPort: 8080}
---
apiVersion: networking.istio.io/v1beta1
kind: VirtualService
metadata: {name: web}
spec:
  hosts: [shop.example]
  gateways: [istio-system/public]
  http:
  - match:
    - uri: {prefix: /orders/}
    route:
    - destination: {host: web}
