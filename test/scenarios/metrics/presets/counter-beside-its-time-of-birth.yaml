scenario: of a counter of Python and the gauge of its creation, the counter is offered
source: https://github.com/sutro-planet/easyvideotrans/pull/19
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - preset: auto
relabel:
  - { source_labels: [__name__], regex: 'http_requests_total', target_label: __name__, replacement: 'web_api_request_counter_total' }
  - { source_labels: [__name__], regex: 'http_request_duration_seconds_sum', target_label: __name__, replacement: 'web_api_request_counter_created' }
  - { source_labels: [__name__], regex: 'http_request_duration_seconds(.*)', action: drop }
  - { regex: 'code', action: labeldrop }
users: httproute/web
ends: rejected metric-not-found
shows: ["requests: web_api_request_counter_total{"]
hides: ["counter_created"]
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
      containers:
        - name: web
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec: { parentRefs: [{ name: web }], rules: [{ backendRefs: [{ name: web, port: 80 }] }] }
