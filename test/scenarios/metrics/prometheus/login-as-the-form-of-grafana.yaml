scenario: a login with the words of the form in Grafana reaches the store
source: https://github.com/GreptimeTeam/docs/pull/708
with:
  image: ghcr.io/acme/web:2
  deployment: web
  prometheus: "{{store}}"
  prometheus-headers: |
    User: reader
    Password: sandbox-reader-52be07a1
    x-greptime-db-name: public
  metrics: |
    - preset: auto
users: httproute/web
login: "Basic cmVhZGVyOnNhbmRib3gtcmVhZGVyLTUyYmUwN2Ex"
ends: promoted completed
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
