scenario: the HTTPProxy of a team is found behind the one that includes it
source: https://github.com/fluxcd/flagger/pull/397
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
  ports: [{ name: http, port: 80, targetPort: http }]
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
