scenario: a tenant whose variable is not set is refused by the line of its header
source: https://github.com/grafana/k8s-monitoring-helm/pull/1740
with:
  image: ghcr.io/acme/web:2
  deployment: web
  prometheus: "{{store}}"
  prometheus-headers: |
    X-Scope-OrgID: 
  metrics: |
    - preset: auto
users: httproute/web
ends: rejected invalid-config
shows: ["line 1: the header has no value"]
hides: ["sandbox-reader-52be07a1"]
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
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec: { parentRefs: [{ name: web }], rules: [{ backendRefs: [{ name: web, port: 80 }] }] }
