scenario: a regex that ends in stable's name is valid if the canary's series have that name too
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
ends: promoted completed
result: { steps: [{ metrics: [{ canary: 0, stable: 0 }, { name: 'http: failures' }] }] }
