scenario: three VirtualServices of one Service are refused with all their names
source: https://github.com/argoproj/argo-rollouts/issues/1100
with:
  image: ghcr.io/acme/web:2
  deployment: web
users: virtualservice/web
ends: rejected ambiguous-route
shows:
  - virtualservice/web-partner
  - virtualservice/web-mesh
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
      containers: [ { name: web, image: ghcr.io/acme/web:1, ports: [ { name: http, containerPort: 8080 } ] } ]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [ { name: http, port: 80, targetPort: 8080 } ] }
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: web }
spec:
  hosts: [ shop.example ]
  gateways: [ istio-system/public ]
  http: [ { route: [ { destination: { host: web } } ] } ]
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: web-partner }
spec:
  hosts: [ partner.example ]
  gateways: [ istio-system/public ]
  http: [ { route: [ { destination: { host: web } } ] } ]
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: web-mesh }
spec: { hosts: [ web ], http: [ { route: [ { destination: { host: web } } ] } ] }
