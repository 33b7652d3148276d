scenario: a label value may contain a dollar sign
source: a route template with a parameter that begins with a dollar sign
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  interval: 30s
  metrics: |
    - name: gate
      query: |
        (sum(rate(http_requests_total{pod=~"{{pods}}",route="/shop/$slug",code=~"5.."}[{{window}}])) or vector(0)) / sum(rate(http_requests_total{pod=~"{{pods}}"}[{{window}}]))
      max: 0.01
relabel:
  - { source_labels: [code], regex: ".+", target_label: route, replacement: "/shop/$$slug" }
users: httproute/web
ends: promoted completed
