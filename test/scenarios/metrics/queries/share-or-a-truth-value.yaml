scenario: a good version is promoted by a share that falls back on a truth value in place of NaN
source: https://github.com/etcd-io/etcd/pull/10629
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - name: errors
      query: |
        100 * sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code!="200"}[5m])) BY (job)
        / sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}[5m])) BY (job) > 0
        or sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code!="200"}[5m])) BY (job) > bool 0
      max: 1
  no-data-timeout: "1m"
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
