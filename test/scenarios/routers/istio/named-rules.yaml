scenario: a VirtualService whose rules all have names, one of them a redirect
source: https://github.com/argoproj/argo-rollouts/issues/4741
with:
  image: ghcr.io/acme/web:2
  deployment: web
ends: promoted completed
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
      containers: [{ name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: web }
spec:
  hosts: [shop.example.com]
  gateways: [web]
  http:
    - name: old-address
      match: [{ uri: { prefix: /old } }]
      redirect: { uri: /new }
    - name: api
      match: [{ uri: { prefix: /api } }]
      timeout: 30s
      retries: { attempts: 3, perTryTimeout: 5s, retryOn: "gateway-error,connect-failure" }
      route: [{ destination: { host: web } }]
    - name: primary
      route: [{ destination: { host: web }, weight: 100 }]
