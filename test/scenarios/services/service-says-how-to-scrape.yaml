scenario: a bad version is found where the Service, and not the pods, has the annotations for Prometheus
source: https://github.com/fluxcd/flagger/issues/85
base: [deployment, service, httproute, auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
users: httproute/web
ends: rolled-back metric-failed
rules: [preset-auto-selected]
---
kind: Service
metadata:
  annotations:
    prometheus.io/scrape: "true"
    prometheus.io/port: "8080"
