scenario: a median of instant rates by app, with a pattern before the pods, promotes a good version
source: https://github.com/VictoriaMetrics/VictoriaMetrics/issues/154
with:
  image: registry.example/web:2
  deployment: web
  metrics: |
    - name: median
      query: |
        histogram_quantile(0.5, sum(irate(http_request_duration_seconds_bucket{namespace=~"shop",host!="x", pod=~".*{{pods}}"}[2m])) by (app,le))
      max: 0.5
users: httproute/web
ends: promoted completed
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
