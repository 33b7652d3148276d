scenario: "`command: plan` accepts an HTTPProxy with h2c and WebSocket routes to the same port"
source: https://github.com/projectcontour/contour/issues/7371
base: [deployment, service]
with:
  command: plan
ends: planned planned
shows:
  - httpproxy/web
---
apiVersion: projectcontour.io/v1
kind: HTTPProxy
metadata: { name: web }
spec:
  virtualhost: { fqdn: shop.example }
  routes:
    - { services: [{ name: web, port: 80, protocol: h2c }] }
    - conditions: [{ prefix: /ws }]
      enableWebsockets: true
      timeoutPolicy: { response: infinity }
      services: [{ name: web, port: 80 }]
status:
  currentStatus: valid
  conditions:
    - type: Valid
      status: "True"
      reason: Valid
      message: Valid HTTPProxy
      observedGeneration: 1
