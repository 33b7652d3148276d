scenario: a release through a VirtualService with TLS passthrough by SNI is promoted
source: https://github.com/argoproj/argo-rollouts/issues/2501
with:
  image: ghcr.io/acme/proxy:2
  deployment: proxy
ends: promoted completed
rules: [route-splits-connections]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: proxy }
spec:
  replicas: 2
  selector: { matchLabels: { app: proxy } }
  template:
    metadata: { labels: { app: proxy } }
    spec:
      containers: [{ name: proxy, image: "ghcr.io/acme/proxy:1", ports: [{ name: https, containerPort: 8443 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: proxy }
spec: { selector: { app: proxy }, ports: [{ name: https, port: 443, targetPort: https }] }
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: proxy }
spec:
  hosts: [proxy.example.com]
  gateways: [web]
  tls:
    - match: [{ port: 443, sniHosts: [proxy.example.com] }]
      route: [{ destination: { host: proxy, port: { number: 443 } } }]
