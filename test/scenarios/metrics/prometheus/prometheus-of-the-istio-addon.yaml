scenario: the Prometheus of Istio, written with its name and namespace behind service://, is looked for as that Service
source: https://github.com/fluxcd/flagger/issues/1005
with:
  image: registry.example/web:2
  deployment: web
  route: virtualservice/web
  prometheus: service://prometheus.istio-system:9090
  metrics: |
    - preset: istio
ends: rejected metrics-unreachable
shows:
- istio-system/prometheus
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
