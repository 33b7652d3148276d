scenario: the preset of nginx is refused where only the pods are scraped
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
