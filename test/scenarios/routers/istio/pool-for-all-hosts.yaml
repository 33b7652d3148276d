scenario: a DestinationRule for all hosts of the namespace needs no copy
source: https://github.com/fluxcd/flagger/issues/439
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - preset: auto
users: virtualservice/web
ends: promoted completed
hides: ["pools-canary"]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata:
      labels: { app: web }
    spec:
      containers:
        - name: web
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
kind: VirtualService
metadata: { name: web }
spec:
  hosts: [web.example]
  gateways: [istio-system/public]
  http:
    - route: [{ destination: { host: web, port: { number: 80 } } }]
---
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: { name: pools }
spec:
  host: "*.shop.svc.cluster.local"
  trafficPolicy:
    connectionPool: { http: { idleTimeout: 30s, h2UpgradePolicy: UPGRADE } }
