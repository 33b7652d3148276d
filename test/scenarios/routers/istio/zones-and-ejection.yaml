scenario: a DestinationRule that keeps calls in their zone and ejects failing pods holds for the new pods too
source: https://github.com/fluxcd/flagger/issues/1719
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - preset: auto
users: virtualservice/web
ends: promoted completed
shows: ["DestinationRule", "web-zones"]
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
    - route: [{ destination: { host: web.shop.svc.cluster.local, port: { number: 80 } } }]
---
apiVersion: networking.istio.io/v1beta1
kind: DestinationRule
metadata: { name: web-zones }
spec:
  host: web.shop.svc.cluster.local
  trafficPolicy:
    loadBalancer:
      localityLbSetting: { enabled: true, distribute: [{ from: eu/a/*, to: { eu/a/*: 100 } }] }
    outlierDetection: { consecutive5xxErrors: 3, interval: 10s, baseEjectionTime: 1m }
