scenario: a score that only a job of the old analysis pushed is refused by its name
source: Mazen-Bahgat/sentiment-mlops-pipeline, k8s/analysis-template.yaml
with:
  image: ghcr.io/acme/web:2
  deployment: web
  interval: 150s
  metrics: |
    - name: drift
      query: model_drift_score{job="drift-job"}
      max: 0.5
      every: 30s
      failure-limit: 2
users: httproute/web
rps: 10
ends: rejected metric-not-found
shows: [model_drift_score]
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
metadata:
  name: web
  labels: {app: web}
spec:
  selector: {app: web}
  ports:
  - {port: 80, targetPort: http}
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
