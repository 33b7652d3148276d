scenario: a good version passes a quantile in milliseconds that a chart filters by > 0
source: https://github.com/openshift/openshift-docs/pull/74412
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - name: p99
      query: |
        histogram_quantile(0.99, sum(rate(http_request_duration_seconds_bucket{namespace="{{namespace}}", pod=~"{{pods}}"}[2m])) by (le, namespace))*1000 > 0
      max: 500
      unit: ms
users: httproute/web
ends: promoted completed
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
