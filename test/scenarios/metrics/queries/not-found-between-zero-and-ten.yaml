scenario: a good version is promoted by an Istio query for its percentage of 404s, with a range of 0 to 10
source: https://github.com/fluxcd/flagger/issues/1180
with:
  image: ghcr.io/acme/reviews-v1:2
  deployment: reviews-v1
  weights: 20, 40, 50
  interval: 20s
  metrics: |
    - name: "my metric"
      query: |
        100 - sum(rate(istio_requests_total{reporter="destination", destination_workload_namespace="{{ namespace }}", destination_workload="{{ deployment }}", response_code!="404"}[{{ window }}]))
        / sum(rate(istio_requests_total{reporter="destination", destination_workload_namespace="{{ namespace }}", destination_workload="{{ deployment }}"}[{{ window }}])) * 100
      min: 0
      max: 10
      failed-checks: 10
relabel:
  - { source_labels: [__name__], regex: http_requests_total, target_label: __name__, replacement: istio_requests_total }
  - { target_label: reporter, replacement: destination }
  - { source_labels: [pod], regex: "(.*)-[^-]+-[^-]+", target_label: destination_workload, replacement: $1 }
  - { target_label: destination_workload_namespace, replacement: shop }
  - { target_label: destination_service_namespace, replacement: shop }
  - { source_labels: [code], target_label: response_code }
  - { regex: code|status, action: labeldrop }
users: virtualservice/bookinfo
ends: promoted completed
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: reviews-v1 }
spec:
  replicas: 1
  selector: { matchLabels: { app: reviews, version: v1 } }
  template:
    metadata: { labels: { app: reviews, version: v1 } }
    spec:
      containers: [{ name: reviews, image: ghcr.io/acme/reviews-v1:1, ports: [{ containerPort: 9080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: reviews }
spec: { selector: { app: reviews }, ports: [{ name: http, port: 9080, targetPort: 9080 }] }
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: bookinfo }
spec:
  hosts: ["*"]
  gateways: [istio/bookinfo-gateway]
  http: [{ route: [{ destination: { host: reviews, port: { number: 9080 } } }] }]
