scenario: a bad version is found by what the sidecars of Istio count at the pods
source: https://github.com/fluxcd/flagger/issues/823
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web
  metrics: |
    - preset: auto
relabel:
  - { source_labels: [__name__], regex: http_request_duration_.*, action: drop }
  - { source_labels: [__name__], regex: http_requests_total, target_label: __name__, replacement: istio_requests_total }
  - { target_label: reporter, replacement: destination }
  - { target_label: request_protocol, replacement: http }
  - { source_labels: [code], target_label: response_code }
  - { source_labels: [namespace], target_label: destination_workload_namespace }
  - { source_labels: [pod], regex: "(.*)-[^-]+-[^-]+", target_label: destination_workload }
  - { regex: code|status, action: labeldrop }
users: virtualservice/web
ends: rolled-back metric-failed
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
        - { name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: web }
spec: { hosts: [shop.example], gateways: [istio-system/public], http: [{ route: [{ destination: { host: web } }] }] }
