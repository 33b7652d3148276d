scenario: two VirtualServices, for the public and the internal gateway, are refused with the block that names both
source: https://github.com/istio/istio/issues/16943
with:
  image: ghcr.io/acme/web:2
  deployment: web
users: virtualservice/web-public
ends: rejected ambiguous-route
shows: ['virtualservice/web-internal', 'virtualservice/web-public']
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
      containers:
        - { name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: web-public }
spec: { hosts: [shop.example.com], gateways: [istio-ingress/public], http: [{ route: [{ destination: { host: web } }] }] }
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: web-internal }
spec: { hosts: [shop.corp.example.com], gateways: [istio-ingress/internal], http: [{ route: [{ destination: { host: web } }] }] }
