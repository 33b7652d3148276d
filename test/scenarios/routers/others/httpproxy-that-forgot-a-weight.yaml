scenario: an HTTPProxy that gives a weight only to another Service is rejected, because stable gets no traffic
source: https://github.com/projectcontour/contour/issues/3779
base: [deployment, service]
with:
  command: plan
ends: rejected route-unsupported
rules: [route-already-split]
shows: [weight, other]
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
metadata: { name: web }
spec:
  virtualhost: { fqdn: shop.example }
  routes: [{ services: [{ name: web, port: 80 }, { name: other, port: 80, weight: 100 }] }]
status:
  currentStatus: valid
  conditions: [{ type: Valid, status: "True", reason: Valid, message: Valid HTTPProxy, observedGeneration: 1 }]
