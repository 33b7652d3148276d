scenario: a comparison with an hour ago, when the new pods did not exist, is refused with the key that compares with stable
source: https://jquery-angular.wekeepcoding.com/article/16151367/Promotheus+query+to+get+increase+percentage+of+events
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - name: more errors
      query: |
        sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code="500"}[5m]))
          / sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code="500"}[5m] offset 1h))
      max: 1.2
users: httproute/web
ends: rejected metric-not-found
shows: [offset, max-increase]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata:
      labels: { app: web }
    spec:
      containers:
        - name: web
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  selector: { app: web }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules:
    - backendRefs: [{ name: web, port: 80 }]
