scenario: a VirtualService whose `hosts` names the caller gets a warning that calls to the Service are not split
source: https://github.com/istio/istio/issues/9268
base: [deployment, service-numeric-target]
with:
  route: virtualservice/web
ends: promoted completed
rules: [istio-host-of-caller]
shows: [front]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: front }
spec:
  replicas: 2
  selector: { matchLabels: { app: front } }
  template:
    metadata: { labels: { app: front } }
    spec:
      containers: [ { name: web, image: ghcr.io/acme/front:1, ports: [ { name: http, containerPort: 8080 } ] } ]
---
apiVersion: v1
kind: Service
metadata: { name: front }
spec: { selector: { app: front }, ports: [ { name: http, port: 80, targetPort: 8080 } ] }
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: web }
spec: { hosts: [ front ], http: [ { route: [ { destination: { host: web } } ] } ] }
