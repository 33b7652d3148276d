scenario: a query that was copied without its last parenthesis is refused for that
source: https://prepops.dev/questions/devops-exercises-argo-explain-the-following-configuration-yaml-apiversion-argoproj-io-v1alpha1/
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - name: success
      query: |
        sum(rate(http_requests_total{pod=~"{{pods}}", status=~"2.*"}[{{window}}]))/sum(rate(http_requests_total{pod=~"{{pods}}"}[{{window}}])
      min: 0.9
users: httproute/web
ends: rejected invalid-config
shows:
  - metrics:4
  - ends too early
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
        - { name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }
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
