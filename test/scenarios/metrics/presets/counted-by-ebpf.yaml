scenario: "a slow version is found by what an eBPF agent counts under its own labels for pods"
source: https://github.com/grafana/beyla/pull/203
with:
  image: registry.example/web:2-slow900
  deployment: web
  interval: "10s"
  metrics: |
    - preset: auto
relabel:
  - { source_labels: [__name__], regex: "http_requests_total", action: drop }
  - { source_labels: [__name__], regex: "http_request_duration_seconds_(.*)", target_label: __name__, replacement: "http_server_duration_seconds_$1" }
  - { source_labels: [code], target_label: http_status_code }
  - { source_labels: [pod], target_label: k8s_pod_name }
  - { source_labels: [namespace], target_label: k8s_namespace_name }
  - { regex: "pod|namespace|kubernetes_.*|pod_template_hash|app|version|code|status", action: labeldrop }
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
      containers: [{ name: web, image: "registry.example/web:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules: [{ backendRefs: [{ name: web, port: 80 }] }]
