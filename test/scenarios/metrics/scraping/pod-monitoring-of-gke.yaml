scenario: a PodMonitoring of Google's managed Prometheus that selects by the app's label scrapes the new pods too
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
