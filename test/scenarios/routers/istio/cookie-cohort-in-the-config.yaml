scenario: a config file gives users with a cookie the new version for two minutes, at a gateway of Istio
source: https://github.com/fluxcd/flagger/pull/88
with:
  image: registry.example/web:2
  deployment: web
ends: promoted completed
files:
  .github/canary.yml: |
    route: virtualservice/web
    match: cookie user=tester
    match-for: 2m
shows:
- tester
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
  - route:
    - destination:
        host: web
        port: {number: 80}
