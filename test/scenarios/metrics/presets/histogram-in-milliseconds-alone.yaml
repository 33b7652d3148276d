scenario: a histogram in milliseconds with the code, and no counter, finds a bad version
source: https://github.com/coryodaniel/metrics-mock
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web
  metrics: |
    - preset: auto
relabel:
  - { source_labels: [__name__], regex: 'http_requests_total', action: drop }
  - { source_labels: [__name__], regex: 'http_request_duration_seconds(.*)', target_label: __name__, replacement: 'http_request_duration_milliseconds$1' }
  - { source_labels: [le], regex: '10', target_label: le, replacement: '10000' }
  - { source_labels: [le], regex: '5', target_label: le, replacement: '5000' }
  - { source_labels: [le], regex: '2\.5', target_label: le, replacement: '2500' }
  - { source_labels: [le], regex: '1', target_label: le, replacement: '1000' }
  - { source_labels: [le], regex: '0\.5', target_label: le, replacement: '500' }
  - { source_labels: [le], regex: '0\.25', target_label: le, replacement: '250' }
  - { source_labels: [le], regex: '0\.1', target_label: le, replacement: '100' }
  - { source_labels: [le], regex: '0\.05', target_label: le, replacement: '50' }
  - { source_labels: [le], regex: '0\.025', target_label: le, replacement: '25' }
  - { source_labels: [le], regex: '0\.01', target_label: le, replacement: '10' }
  - { source_labels: [le], regex: '0\.005', target_label: le, replacement: '5' }
  - { regex: 'status', action: labeldrop }
users: httproute/web
ends: rolled-back metric-failed
shows: ["http_request_duration_milliseconds"]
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
