scenario: an address that holds the store to one team by a parameter judges a bad version
source: https://github.com/VictoriaMetrics/VictoriaMetrics/pull/11563
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web
  metrics: |
    - preset: auto
  prometheus: "{{store}}/?extra_label=team=shop"
users: httproute/web
ends: rolled-back metric-failed
relabel:
  - target_label: team
    replacement: shop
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
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec: { parentRefs: [ { name: web } ], rules: [ { backendRefs: [ { name: web, port: 80 } ] } ] }
