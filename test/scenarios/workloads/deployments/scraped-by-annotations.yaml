scenario: "without Prometheus, `scrape: auto` reads the annotated metrics endpoints and rolls back a bad version"
source: docs/metrics/scrape.md, with the annotations that most charts have
base: [deployment, service, httproute, auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
  prometheus: ""
  scrape: auto
users: httproute/web
ends: rolled-back metric-failed
rules: [metrics-no-history, preset-auto-selected]
---
kind: Deployment
spec:
  template:
    metadata: { annotations: { prometheus.io/scrape: "true", prometheus.io/port: "8080", prometheus.io/path: /metrics } }
