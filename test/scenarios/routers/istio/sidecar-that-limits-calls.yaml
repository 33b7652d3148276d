scenario: a Sidecar that lets the app call only its namespace holds for the new pods too
source: https://github.com/istio/istio/issues/30798
with:
  image: ghcr.io/acme/web:2
  deployment: web
ends: promoted completed
shows: ['web-policy']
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
apiVersion: networking.istio.io/v1beta1
kind: Sidecar
metadata: { name: web-policy }
spec:
  workloadSelector: { labels: { app: web } }
  egress: [{ hosts: [shop/*] }]
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: web }
spec:
  hosts: [web.example]
  gateways: [istio-system/public]
  http:
    - route: [{ destination: { host: web } }]
