scenario: the path of a token as a header fails to authenticate, and a warning has the header to write
source: https://github.com/pyrra-dev/pyrra/pull/1540
with:
  image: ghcr.io/acme/web:2
  deployment: web
  prometheus: "{{store}}"
  prometheus-headers: |
    bearer-token-path: /var/run/secrets/store/token
  metrics: |
    - preset: auto
users: httproute/web
login: "Bearer sandbox-reader-52be07a1"
ends: rejected metrics-unreachable
shows: ["Authorization: Bearer"]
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
