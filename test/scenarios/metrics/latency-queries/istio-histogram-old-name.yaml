scenario: a percentile of the histogram that Istio once had in seconds is told the one in milliseconds
source: https://github.com/fluxcd/flagger/pull/1018
with:
  image: registry.example/web:2
  deployment: web
  metrics: |
    - name: request-duration
      query: histogram_quantile(0.99, sum(irate(istio_request_duration_seconds_bucket{reporter="destination", destination_workload=~"{{deployment}}"}[{{window}}])) by (le))
      max: 0.5
relabel:
  - { source_labels: [__name__], regex: "http_requests_total", target_label: __name__, replacement: "istio_requests_total" }
  - { source_labels: [__name__], regex: "http_request_duration_seconds(.*)", target_label: __name__, replacement: "istio_request_duration_milliseconds$1" }
  - { target_label: reporter, replacement: destination }
  - { source_labels: [pod], regex: "(.*)-[^-]+-[^-]+", target_label: destination_workload, replacement: "$1" }
  - { source_labels: [code], target_label: response_code }
  - { regex: "code|status", action: labeldrop }
users: virtualservice/web
ends: rejected metric-not-found
shows: ["istio_request_duration_milliseconds"]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers: [{ name: web, image: "registry.example/web:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata:
  name: web
spec:
  selector: { app: web }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: networking.istio.io/v1beta1
kind: VirtualService
metadata:
  name: web
spec:
  hosts: [shop.example]
  gateways: [istio-system/public]
  http:
    - route: [{ destination: { host: web } }]
