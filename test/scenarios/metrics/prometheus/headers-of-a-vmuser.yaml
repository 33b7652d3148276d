scenario: headers that are a list of quoted lines, as a VMUser has them, are sent
source: https://github.com/VictoriaMetrics/operator/pull/363
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - preset: auto
  prometheus: "{{store}}"
  prometheus-headers: |
    headers:
      - "Authorization: Bearer made-up-reader-5521"
      - "X-Scope-OrgID: shop"
login: Bearer made-up-reader-5521
users: httproute/web
ends: promoted completed
hides: ["made-up-reader-5521"]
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
