scenario: a quantile whose buckets are taken once of two replicas of the store finds a slow version
source: https://github.com/Azure/ARO-HCP/pull/6455
with:
  image: registry.example/web:2-slow800
  deployment: web
  metrics: |
    - name: latency
      query: |
        histogram_quantile(0.99, sum by (le) (max without (prometheus_replica) (rate(http_request_duration_seconds_bucket{namespace="{{namespace}}", pod=~"{{pods}}"}[{{window}}]))))
      max: 500ms
relabel:
- target_label: prometheus_replica
  replacement: store-0
users: httproute/web
ends: rolled-back metric-failed
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
    spec:
      containers:
      - name: web
        image: registry.example/web:1
        ports:
        - {name: http, containerPort: 8080}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  selector: {app: web}
  ports:
  - {name: http, port: 80, targetPort: http}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: web}
spec:
  parentRefs:
  - {name: web}
  rules:
  - backendRefs:
    - {name: web, port: 80}
