scenario: "`command: plan` accepts an HTTPProxy with health checks and TLS for two weighted Services"
source: https://github.com/projectcontour/contour/issues/7358
base: [deployment, service]
with:
  command: plan
ends: planned planned
rules: [route-weights-scaled]
shows: ['httpproxy/web']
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
kind: Service
spec:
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
