scenario: a query that ends in a comparison and a remark is told to leave the comparison out
source: WHERE-ARE-YOU-GOING-DAENG-DAENG/WHERE_ARE_YOU_GOING_DAENG_DAENG_BE, k8s/analysis-template.yaml
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - name: errors
      query: |
        sum(rate(http_server_requests_seconds_count{status=~"^5.*", pod=~"{{pods}}"}[1m]))
        /
        sum(rate(http_server_requests_seconds_count{pod=~"{{pods}}"}[1m]))
        > 0.01 # 1% 넘으면 실패 (결과 > 0.01)
      max: 0.01
relabel:
- source_labels: [__name__]
  regex: http_request_duration_seconds_(.*)
  target_label: __name__
  replacement: http_server_requests_seconds_$1
users: httproute/web
ends: rejected invalid-config
shows: ['0.01', leave it out, 'metrics:7:3: the comparison']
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
