scenario: a bad version is rolled back when the Prometheus scrape annotations are on the Service instead of the pods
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
