scenario: a VirtualService that answers 403 for the metrics to all but Prometheus, with a caller that may see only this host
source: https://github.com/istio/istio/issues/53674
with:
  image: ghcr.io/acme/web:2
  deployment: web
ends: promoted completed
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers:
        - name: app
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  selector: { app: web }
  ports: [{ name: http, port: 80, targetPort: http }]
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
