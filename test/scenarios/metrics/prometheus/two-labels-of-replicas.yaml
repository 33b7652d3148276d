scenario: "`replica-labels` accepts a list of two labels, and a bad version is rolled back"
source: https://github.com/thanos-io/thanos/issues/1174
base: [deployment, service-numeric-target, httproute]
with:
  image: ghcr.io/acme/web:2-bad50
  prometheus: "{{store}}?dedup=false&partial_response=false"
  metrics: |
    - preset: auto
      replica-labels: [site, prometheus_replica]
users: httproute/web
ends: rolled-back metric-failed
rules: [preset-auto-selected]
relabel:
  - target_label: site
    replacement: x
  - target_label: prometheus_replica
    replacement: "1"
