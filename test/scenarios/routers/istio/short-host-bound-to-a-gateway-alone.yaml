scenario: a bad version is rolled back behind a gateway-only VirtualService for the Service's short name
source: https://github.com/KanishJebaMathewM/Truxify/pull/3594
base: [auto-metrics]
with:
  image: ghcr.io/acme/api:2-bad50
  deployment: api
users: virtualservice/api
ends: rolled-back metric-failed
rules: [preset-auto-selected]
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
      containers: [{ name: api, image: ghcr.io/acme/api:1, ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: api-service }
spec: { selector: { app: api }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: api }
spec:
  hosts: [api-service]
  gateways: [edge]
  http:
    - route: [{ destination: { host: api-service, port: { number: 80 } } }]
      timeout: 30s
      retries: { attempts: 3, perTryTimeout: 10s }
