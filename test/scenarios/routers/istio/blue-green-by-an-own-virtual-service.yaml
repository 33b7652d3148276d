scenario: a blue-green release through a hand-written VirtualService is promoted
source: https://github.com/fluxcd/flagger/issues/1715
with:
  image: ghcr.io/acme/podinfo:2
  deployment: podinfo
  route: virtualservice/podinfo
  strategy: blue-green
  keep-stable: 1m
  checks: /metrics
users: virtualservice/podinfo
ends: promoted completed
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: podinfo }
spec:
  replicas: 2
  selector: { matchLabels: { app: podinfo } }
  template:
    metadata: { labels: { app: podinfo } }
    spec:
      containers:
        - name: podinfo
          image: "ghcr.io/acme/podinfo:1"
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: podinfo }
spec: { selector: { app: podinfo }, ports: [{ name: http, port: 8080 }] }
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: podinfo }
spec:
  hosts: [app.dev.shop.example, podinfo]
  gateways: [istio-system/public-gw]
  http: [{ route: [{ destination: { host: podinfo } }] }]
