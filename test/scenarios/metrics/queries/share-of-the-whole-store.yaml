scenario: a share of successes that selects no version is warned of, with the placeholder
source: AnuragBaiju/self-healing-gitops-platform, k8s/analysis-template.yaml
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - name: successes
      query: |
        sum(rate(flask_http_request_total{status=~"2.."}[1m])) /
        sum(rate(flask_http_request_total[1m]))
      min: 0.90
      every: 20s
      failure-limit: 1
relabel:
- source_labels: [__name__]
  regex: http_requests_total
  target_label: __name__
  replacement: flask_http_request_total
users: httproute/web
ends: promoted completed
shows: ['{{pods}}']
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
