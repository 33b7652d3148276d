scenario: a PodMonitor that selects by the app label also scrapes the canary pods
source: https://github.com/fluxcd/flagger/issues/1473
base: [deployment, service, httproute, auto-metrics]
users: httproute/web
ends: promoted completed
rules: [preset-auto-selected]
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata: { name: web, labels: { release: prometheus } }
spec: { selector: { matchLabels: { app: web } }, podMetricsEndpoints: [{ port: http }] }
