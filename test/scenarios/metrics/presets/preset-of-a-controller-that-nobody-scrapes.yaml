scenario: "`preset: nginx` is rejected when Prometheus scrapes only the app's pods"
source: https://github.com/fluxcd/flagger/issues/1689
base: [deployment-own-registry, service, ingress]
with:
  metrics: |
    - preset: nginx
relabel:
- source_labels:
  - __name__
  regex: nginx_.*
  action: drop
users: ingress/web
ends: rejected metric-not-found
rules: [preset-no-data, router-end-of-life]
shows: [nginx_ingress_controller_requests]
