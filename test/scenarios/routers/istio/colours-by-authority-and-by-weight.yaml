scenario: a bad version of blue is rolled back while green keeps its weight and its own host
source: https://github.com/istio/istio/issues/15186
base: [auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web-blue
users: virtualservice/web
ends: rolled-back metric-failed
rules: [preset-auto-selected, route-weights-scaled]
rps: 100
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web-blue }
spec:
  replicas: 2
  selector: { matchLabels: { app: web-blue } }
  template:
    metadata: { labels: { app: web-blue } }
    spec:
      containers: [ { name: web, image: ghcr.io/acme/web:1, ports: [ { name: http, containerPort: 8080 } ] } ]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web-green }
spec:
  replicas: 2
  selector: { matchLabels: { app: web-green } }
  template:
    metadata: { labels: { app: web-green } }
    spec:
      containers: [ { name: web, image: ghcr.io/acme/web:1, ports: [ { name: http, containerPort: 8080 } ] } ]
---
apiVersion: v1
kind: Service
metadata: { name: web-blue }
spec: { selector: { app: web-blue }, ports: [ { name: http, port: 80, targetPort: 8080 } ] }
---
apiVersion: v1
kind: Service
metadata: { name: web-green }
spec: { selector: { app: web-green }, ports: [ { name: http, port: 80, targetPort: 8080 } ] }
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: web }
spec:
  hosts: [ shop.example, green.shop.example ]
  gateways: [ istio-system/public, mesh ]
  http:
    - match: [ { authority: { exact: green.shop.example } } ]
      route: [ { destination: { host: web-green } } ]
    - route: [ { destination: { host: web-blue }, weight: 80 }, { destination: { host: web-green }, weight: 20 } ]
