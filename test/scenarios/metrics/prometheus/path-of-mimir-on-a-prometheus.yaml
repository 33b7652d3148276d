scenario: the path of Mimir behind the address of a Prometheus is told as the cause of a 404
source: https://github.com/grafana/mimir/issues/7074
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - preset: auto
  prometheus: "{{store}}/prometheus"
users: httproute/web
ends: rejected metrics-unreachable
shows: ["404", "path"]
hides: ["such as `/prometheus`"]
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
        - name: web
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec: { parentRefs: [{ name: web }], rules: [{ backendRefs: [{ name: web, port: 80 }] }] }
