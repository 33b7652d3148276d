scenario: a cookie `match` with `match-for` in the config file routes those users to the canary at an Istio gateway
source: https://github.com/fluxcd/flagger/pull/88
base: [deployment-own-registry, service-numeric-target]
ends: promoted completed
files:
  .github/canary.yml: |
    route: virtualservice/web
    match: cookie user=tester
    match-for: 2m
shows:
- tester
---
kind: Deployment
spec:
  template:
    spec:
      containers:
      - name: web
        image: registry.example/web:1
        ports:
        - {containerPort: 8080}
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
