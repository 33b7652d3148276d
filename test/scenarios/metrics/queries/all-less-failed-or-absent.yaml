scenario: availability as all less the failed, or 1 where those are absent, promotes a good version
source: https://github.com/kubernetes-sigs/kubernetes-mixin/pull/226
with:
  image: registry.example/web:2
  deployment: web
  metrics: |
    - name: availability
      query: |
        ((sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}[{{window}}])) - sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code=~'5.*'}[{{window}}]))) / sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}[{{window}}]))) OR (absent(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code=~'5.*'} == 0))
      min: 0.99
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
