scenario: a Prometheus Service in Lens's `namespace/name:port/` form is queried through the API server
source: https://github.com/lensapp/lens/issues/337
base: [deployment, service, httproute, auto-metrics]
with:
  prometheus: "monitoring/prometheus:9090/"
users: httproute/web
ends: promoted completed
rules: [preset-auto-selected]
