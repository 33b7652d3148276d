scenario: a bad version is found where one collector is scraped for all pods, whose names are in exported_pod
source: https://github.com/prometheus-community/helm-charts/issues/1368
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web
  metrics: |
    - preset: auto
relabel:
  - { source_labels: [__name__], regex: http_requests_total, target_label: __name__, replacement: http_requests_total }
  - { source_labels: [code], target_label: code }
  - { source_labels: [pod], target_label: exported_pod }
  - { source_labels: [namespace], target_label: exported_namespace }
  - { target_label: pod, replacement: otel-collector-0 }
  - { target_label: namespace, replacement: monitoring }
  - { regex: kubernetes_.*, action: labeldrop }
  - { regex: status, action: labeldrop }
users: httproute/web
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
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec: { parentRefs: [{ name: web }], rules: [{ backendRefs: [{ name: web, port: 80 }] }] }
