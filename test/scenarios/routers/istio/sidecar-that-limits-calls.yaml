scenario: an Istio Sidecar that limits the app's egress to its namespace also covers the canary pods
source: https://github.com/istio/istio/issues/30798
base: [deployment, service]
ends: promoted completed
shows: ['web-policy']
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
