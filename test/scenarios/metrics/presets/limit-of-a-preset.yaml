scenario: a limit beside a preset is told the key that it has there
source: https://github.com/fluxcd/flagger/blob/main/docs/gitbook/usage/metrics.md
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - preset: auto
      max: 1%
  prometheus: '{{store}}'
ends: rejected invalid-config
shows: [ceiling]
