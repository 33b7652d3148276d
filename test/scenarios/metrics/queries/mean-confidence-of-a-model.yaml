scenario: a good model passes a least mean of a gauge, taken from an alert
source: AdilQuantum/nexus-mlops-platform, k8s/prometheus-rules.yaml
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - name: confidence
      query: |
        avg(model_confidence_score{pod=~"{{pods}}"})
      min: 0.7
relabel:
- source_labels: [__name__]
  regex: http_request_duration_seconds_count
  target_label: __name__
  replacement: model_confidence_score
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
