scenario: an HTTPProxy that checks the health of two weighted Services and speaks TLS with them
source: https://github.com/projectcontour/contour/issues/7358
with:
  image: ghcr.io/acme/web:2
  deployment: web
  command: plan
ends: planned planned
shows: ['httpproxy/web']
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
  ports: [{ name: https, port: 443, targetPort: http }]
---
apiVersion: projectcontour.io/v1
kind: HTTPProxy
metadata: { name: web }
spec:
  virtualhost: { fqdn: shop.example }
  routes:
    - conditions: [{ prefix: / }]
      healthCheckPolicy: { path: /health, intervalSeconds: 5, host: inner.example }
      services:
        - { name: web, port: 443, protocol: tls, weight: 70, requestHeadersPolicy: { set: [{ name: Host, value: inner.example }] } }
        - { name: standby, port: 443, protocol: tls, weight: 30, requestHeadersPolicy: { set: [{ name: Host, value: inner.example }] } }
status:
  currentStatus: valid
  conditions: [{ type: Valid, status: "True", reason: Valid, message: Valid HTTPProxy, observedGeneration: 1 }]
