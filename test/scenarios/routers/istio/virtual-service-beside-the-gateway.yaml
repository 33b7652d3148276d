scenario: a VirtualService that lies in the namespace of the gateway is refused with where it has to be
source: https://github.com/fluxcd/flagger/issues/77
with:
  image: ghcr.io/acme/web:2
  deployment: web
  route: virtualservice/web
users: service/web
ends: rejected route-not-found
shows: ['has to move to shop']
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
metadata: { name: web, namespace: istio-system }
spec: { hosts: [web.example.com], gateways: [public], http: [{ route: [{ destination: { host: web.shop.svc.cluster.local } }] }] }
