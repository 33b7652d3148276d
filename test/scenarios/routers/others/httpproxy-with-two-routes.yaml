scenario: an HTTPProxy of Contour with two routes to the Service is found and planned
source: https://github.com/argoproj-labs/rollouts-plugin-trafficrouter-contour/issues/75
with:
  image: ghcr.io/acme/web:2
  deployment: web
  command: plan
ends: planned planned
shows: [httpproxy/web]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata:
      labels: { app: web }
    spec:
      containers:
        - name: web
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
metadata: { name: web }
spec:
  virtualhost: { fqdn: shop.example }
  routes:
    - { conditions: [{ prefix: /cart }], services: [{ name: web, port: 80 }] }
    - { conditions: [{ prefix: /orders }], services: [{ name: web, port: 80, weight: 100 }] }
status:
  currentStatus: valid
  description: Valid HTTPProxy
  conditions: [{ type: Valid, status: "True", reason: Valid, message: Valid HTTPProxy, observedGeneration: 1 }]
