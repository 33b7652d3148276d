scenario: a VictoriaMetrics VMPodScrape that selects by the app label also scrapes the canary pods
source: https://github.com/VictoriaMetrics/VictoriaMetrics/issues/982
base: [deployment, service, httproute, auto-metrics]
users: httproute/web
ends: promoted completed
rules: [preset-auto-selected]
shows: [VMPodScrape]
---
apiVersion: operator.victoriametrics.com/v1beta1
kind: VMPodScrape
metadata: { name: web }
spec:
  selector: { matchLabels: { app: web } }
  podMetricsEndpoints: [{ port: http, interval: 30s }]
