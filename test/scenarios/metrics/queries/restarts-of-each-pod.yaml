scenario: restarts of each pod are several numbers, and the query is told to make one of them
source: YShimy/demo-app, k8s/analysis-template.yaml
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - name: restarts
      query: |
        increase(kube_pod_container_status_restarts_total{namespace="{{namespace}}", pod=~"{{pods}}"}[1m])
      max: 0
      every: 15s
      failure-limit: 2
relabel:
- source_labels: [__name__]
  regex: http_request_duration_seconds_sum
  target_label: __name__
  replacement: kube_pod_container_status_restarts_total
users: httproute/web
ends: rejected metric-invalid
shows: [sum(]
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
