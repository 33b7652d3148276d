scenario: a `service://` address whose Service does not exist is rejected, and the error names it
source: https://github.com/fluxcd/flagger/issues/1005
base: [deployment-own-registry, service-numeric-target]
with:
  route: virtualservice/web
  prometheus: service://istio-system/prometheus:9090
  metrics: |
    - preset: istio
ends: rejected metrics-unreachable
rules: [metrics-provider-unreachable]
shows: [istio-system/prometheus]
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
