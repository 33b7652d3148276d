scenario: a VirtualService of the mesh is named, and that of the gateway which goes past it is warned of
source: https://github.com/istio/istio/issues/12868
with:
  image: ghcr.io/acme/web:2
  deployment: web
  route: virtualservice/web
  metrics: |
    - preset: auto
users: virtualservice/web
ends: promoted completed
shows:
  - web-gateway
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web, version: v1 } }
    spec:
      containers: [ { name: web, image: ghcr.io/acme/web:1, ports: [ { name: http, containerPort: 8080 } ] } ]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [ { name: http, port: 80, targetPort: 8080 } ] }
---
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: { name: web }
spec: { host: web, subsets: [ { name: v1, labels: { version: v1 } } ] }
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: web }
spec: { hosts: [ web ], http: [ { route: [ { destination: { host: web, subset: v1 } } ] } ] }
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: web-gateway }
spec:
  hosts: [ "*" ]
  gateways: [ istio-system/public ]
  http:
    - match: [ { uri: { exact: /hello } } ]
      route: [ { destination: { host: web, port: { number: 80 } } } ]
