scenario: an HTTPProxy with one route for h2c and one for WebSockets to the same port is planned
source: https://github.com/projectcontour/contour/issues/7371
with:
  image: ghcr.io/acme/web:2
  deployment: web
  command: plan
ends: planned planned
shows:
  - httpproxy/web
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
        - name: web
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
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
