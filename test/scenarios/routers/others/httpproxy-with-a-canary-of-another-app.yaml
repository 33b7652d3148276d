scenario: "`command: plan` accepts an HTTPProxy whose other route has another app's canary"
source: https://github.com/argoproj-labs/rollouts-plugin-trafficrouter-contour/issues/15
with:
  image: ghcr.io/acme/web:2
  deployment: api
  command: plan
ends: planned planned
shows: ['httpproxy/app']
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: api }
spec:
  replicas: 2
  selector: { matchLabels: { app: api } }
  template:
    metadata: { labels: { app: api } }
    spec:
      containers:
        - name: app
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: api }
spec:
  selector: { app: api }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: projectcontour.io/v1
kind: HTTPProxy
metadata: { name: app }
spec:
  virtualhost: { fqdn: shop.example, tls: { secretName: shop } }
  routes:
    - { conditions: [{ prefix: / }], services: [{ name: web, port: 80 }, { name: web-canary, port: 80 }] }
    - { conditions: [{ prefix: /api }], services: [{ name: api, port: 80 }] }
status:
  currentStatus: valid
  conditions: [{ type: Valid, status: "True", reason: Valid, message: Valid HTTPProxy, observedGeneration: 1 }]
