scenario: the mean of what a model answers may lie a quarter above that of stable
source: amizh-labs/WhenTaxi, k8s/analysis-template.yaml
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - name: mean answer
      query: |
        sum(rate(trip_minutes_sum{pod=~"{{pods}}"}[3m]))
        / sum(rate(trip_minutes_count{pod=~"{{pods}}"}[3m]))
      max-increase: 25%
      every: 20s
relabel:
- source_labels: [__name__]
  regex: http_request_duration_seconds_(.*)
  target_label: __name__
  replacement: trip_minutes_$1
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
