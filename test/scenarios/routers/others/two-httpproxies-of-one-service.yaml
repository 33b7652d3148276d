scenario: two HTTPProxies of one Service are named and planned together
source: https://github.com/argoproj-labs/rollouts-plugin-trafficrouter-contour/issues/19
with:
  image: ghcr.io/acme/web:2
  deployment: web
  command: plan
  route: |
    httpproxy/shop
    httpproxy/outlet
ends: planned planned
shows: ['httpproxy/shop', 'httpproxy/outlet']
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
apiVersion: projectcontour.io/v1
kind: HTTPProxy
metadata: { name: shop }
spec:
  virtualhost: { fqdn: shop.example }
  routes: [{ services: [{ name: web, port: 80 }] }]
status:
  currentStatus: valid
  conditions: [{ type: Valid, status: "True", reason: Valid, message: Valid HTTPProxy, observedGeneration: 1 }]
---
apiVersion: projectcontour.io/v1
kind: HTTPProxy
metadata: { name: outlet }
spec:
  virtualhost: { fqdn: outlet.example }
  routes: [{ services: [{ name: web, port: 80 }] }]
status:
  currentStatus: valid
  conditions: [{ type: Valid, status: "True", reason: Valid, message: Valid HTTPProxy, observedGeneration: 1 }]
