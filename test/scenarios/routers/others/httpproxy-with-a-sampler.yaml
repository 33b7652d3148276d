scenario: "`command: plan` accepts an HTTPProxy with a mirror Service, and does not count the mirror's weight"
source: https://github.com/projectcontour/contour/issues/1889
base: [deployment, service-numeric-target]
with:
  command: plan
ends: planned planned
shows:
  - httpproxy/web
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: sampler }
spec:
  replicas: 2
  selector: { matchLabels: { app: sampler } }
  template:
    metadata: { labels: { app: sampler } }
    spec:
      containers: [ { name: web, image: ghcr.io/acme/sampler:1, ports: [ { name: http, containerPort: 8080 } ] } ]
---
apiVersion: v1
kind: Service
metadata: { name: sampler }
spec: { selector: { app: sampler }, ports: [ { name: http, port: 80, targetPort: 8080 } ] }
---
apiVersion: projectcontour.io/v1
kind: HTTPProxy
metadata: { name: web }
spec:
  virtualhost: { fqdn: shop.example }
  routes: [ { services: [ { name: web, port: 80 }, { name: sampler, port: 80, weight: 1, mirror: true } ] } ]
status:
  currentStatus: valid
  description: Valid HTTPProxy
  conditions:
    - type: Valid
      status: "True"
      reason: Valid
      message: Valid HTTPProxy
      observedGeneration: 1
