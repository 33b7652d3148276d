scenario: a regex that ends in stable's name is rejected, because it never matches the canary
source: https://github.com/stefanprodan/podinfo/blob/master/docs/3-monitoring.md
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  image: ghcr.io/acme/web:2
  metrics: |
    - name: errors
      query: |
        sum(irate(http_requests_total{service=~".*web", status=~"5.."}[1m]))
      max: 1
  prometheus: '{{store}}'
relabel:
  - { source_labels: [code], regex: ".+", target_label: service, replacement: web }
users: httproute/web
ends: rejected invalid-config
rules: [query-unusual-gate, query-same-for-both-versions, query-selects-by-app-name]
shows: ["{{pods}}"]
