scenario: headers with equals signs and commas, as KEDA takes them, log in and are not shown
source: https://github.com/grafana/mimir/issues/9616
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - preset: auto
  prometheus-headers: "X-Scope-OrgID=shop,Authorization=Bearer made-up-reader-key"
login: Bearer made-up-reader-key
users: httproute/web
ends: promoted completed
hides: ["made-up-reader-key"]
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
