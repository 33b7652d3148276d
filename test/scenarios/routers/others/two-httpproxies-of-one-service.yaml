scenario: "`command: plan` accepts two HTTPProxies for one Service when `route` lists both"
source: https://github.com/argoproj-labs/rollouts-plugin-trafficrouter-contour/issues/19
base: [deployment, service]
with:
  command: plan
  route: |
    httpproxy/shop
    httpproxy/outlet
ends: planned planned
shows: ['httpproxy/shop', 'httpproxy/outlet']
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
