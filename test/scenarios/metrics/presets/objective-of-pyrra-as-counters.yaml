scenario: the two selectors of an objective, by the label service, are refused with the placeholder
source: https://github.com/pyrra-dev/pyrra/issues/663
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web
  metrics: |
    - name: errors
      requests: http_requests_total{service="web"}
      failures: http_requests_total{service="web",code=~"5.."}
      slo: "99.95"
users: httproute/web
ends: rejected invalid-config
relabel:
  - source_labels:
      - app
    target_label: service
shows:
  - "{{pods}}"
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers: [ { name: web, image: ghcr.io/acme/web:1, ports: [ { name: http, containerPort: 8080 } ] } ]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [ { name: http, port: 80, targetPort: 8080 } ] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec: { parentRefs: [ { name: web } ], rules: [ { backendRefs: [ { name: web, port: 80 } ] } ] }
