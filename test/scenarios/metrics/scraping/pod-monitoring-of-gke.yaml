scenario: a Google Managed Prometheus PodMonitoring that selects by the app label also scrapes the canary pods
source: https://github.com/prometheus-community/helm-charts/issues/1540
base: [deployment, service, httproute, auto-metrics]
users: httproute/web
ends: promoted completed
rules: [preset-auto-selected]
shows: [PodMonitoring]
---
apiVersion: monitoring.googleapis.com/v1
kind: PodMonitoring
metadata: { name: web }
spec:
  selector: { matchLabels: { app: web } }
  endpoints: [{ port: http, interval: 30s }]
