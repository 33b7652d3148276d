scenario: failureLimit and initialDelay are told the keys that they are here
source: https://github.com/PacoZG/devops-with-kubernetes-2025
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - name: errors
      query: |
        sum(rate(http_requests_total{pod=~"{{pods}}",status=~"5.."}[5m])) / sum(rate(http_requests_total{pod=~"{{pods}}"}[5m]))
      max: 0.05
      failureLimit: 3
      initialDelay: 4m
  prometheus: '{{store}}'
ends: rejected invalid-config
shows: ['`failure-limit`', ignore-first]
