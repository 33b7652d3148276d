scenario: a query for a label version that the pods do not have is refused with that label
source: code-with-rv/sre-progressive-canary, k8s/analysis-template.yaml
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - name: errors
      query: |
        sum(rate(http_requests_total{status=~"5..", version="{{arm}}"}[1m]))
        /
        sum(rate(http_requests_total{version="{{arm}}"}[1m]))
      max: 0.01
      every: 15s
      failure-limit: 1
users: httproute/web
ends: rejected metric-not-found
shows: [version, "{{pods}}"]
hides: ["vector(0)"]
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
        image: ghcr.io/acme/web:1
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
