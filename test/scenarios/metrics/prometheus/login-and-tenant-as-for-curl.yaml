scenario: a login and a tenant, written on one line as for curl, are both sent
source: https://github.com/grafana/mimir/issues/10178
with:
  image: ghcr.io/acme/web:2
  deployment: web
  prometheus: "{{store}}"
  prometheus-headers: '-u "mimir:tr0ub4dor-and-3" -H "X-Scope-OrgID: shop"'
  metrics: |
    - preset: auto
users: httproute/web
login: Basic bWltaXI6dHIwdWI0ZG9yLWFuZC0z
ends: promoted completed
hides: ["tr0ub4dor-and-3"]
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
          image: "ghcr.io/acme/web:1"
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: 8080 }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules: [{ backendRefs: [{ name: web, port: 80 }] }]
