scenario: the address of a tenant as vmalert takes it, without the last part, is refused with the usual path
source: https://github.com/VictoriaMetrics/VictoriaMetrics/pull/1050
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - preset: auto
  prometheus: "{{store}}/select/0/"
users: httproute/web
ends: rejected metrics-unreachable
shows:
  - /select/0/prometheus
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
