scenario: a release through a VirtualService that returns 403 for /metrics to all callers but Prometheus is promoted
source: https://github.com/istio/istio/issues/53674
base: [deployment, service]
ends: promoted completed
rules: [istio-fault-injection]
---
kind: Deployment
spec:
  template:
    spec:
      containers:
        - name: app
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: networking.istio.io/v1
kind: Sidecar
metadata: { name: caller }
spec:
  workloadSelector: { labels: { app: caller } }
  egress: [{ hosts: [istio-system/*, "*/web.shop.svc.cluster.local"] }]
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: web }
spec:
  hosts: [web]
  gateways: [mesh]
  http:
    - match: [{ sourceLabels: { app: prometheus }, uri: { prefix: /metrics } }]
      route: [{ destination: { host: web, port: { number: 80 } } }]
    - match: [{ uri: { prefix: /metrics } }]
      fault: { abort: { httpStatus: 403, percentage: { value: 100 } } }
      route: [{ destination: { host: web, port: { number: 80 } } }]
    - name: primary
      route: [{ destination: { host: web, port: { number: 80 } } }]
