scenario: route discovery finds an HTTPProxy that a root HTTPProxy includes
source: https://github.com/fluxcd/flagger/pull/397
base: [deployment, service]
with:
  command: plan
ends: planned planned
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
apiVersion: projectcontour.io/v1
kind: HTTPProxy
metadata: { name: root }
spec:
  virtualhost: { fqdn: shop.example }
  includes: [{ name: web, namespace: shop, conditions: [{ prefix: / }] }]
status:
  currentStatus: valid
  conditions: [{ type: Valid, status: "True", reason: Valid, message: Valid HTTPProxy, observedGeneration: 1 }]
---
apiVersion: projectcontour.io/v1
kind: HTTPProxy
metadata: { name: web }
spec:
  routes:
    - services: [{ name: web, port: 80 }]
      timeoutPolicy: { response: 15s }
      retryPolicy: { count: 3, perTryTimeout: 5s }
status:
  currentStatus: valid
  conditions: [{ type: Valid, status: "True", reason: Valid, message: Valid HTTPProxy, observedGeneration: 1 }]
