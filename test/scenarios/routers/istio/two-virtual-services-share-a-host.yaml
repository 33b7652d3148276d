scenario: when two VirtualServices share a host by prefix, only the one for the released Service is split
source: https://github.com/fluxcd/flagger/issues/65
with:
  image: ghcr.io/acme/api:2
  deployment: api
ends: promoted completed
hides: ["virtualservice/internal"]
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
      containers:
        - name: api
          image: "ghcr.io/acme/api:1"
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: api }
spec: { selector: { app: api }, ports: [{ name: http, port: 80, targetPort: 8080 }] }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: internal }
spec:
  replicas: 2
  selector: { matchLabels: { app: internal } }
  template:
    metadata: { labels: { app: internal } }
    spec:
      containers:
        - name: internal
          image: "ghcr.io/acme/internal:1"
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: internal }
spec: { selector: { app: internal }, ports: [{ name: http, port: 80, targetPort: 8080 }] }
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: api }
spec:
  hosts: [www.shop.example]
  gateways: [public, mesh]
  http:
    - match: [{ uri: { prefix: /api } }]
      route: [{ destination: { host: api.shop.svc.cluster.local, port: { number: 80 } } }]
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: internal }
spec:
  hosts: [www.shop.example]
  gateways: [public, mesh]
  http:
    - match: [{ uri: { prefix: /internal } }]
      route: [{ destination: { host: internal.shop.svc.cluster.local, port: { number: 80 } } }]
