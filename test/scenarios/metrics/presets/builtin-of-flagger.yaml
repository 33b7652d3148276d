scenario: Flagger's own success rate, named without a query, is told the preset
source: https://github.com/fluxcd/flagger/issues/247
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - name: request-success-rate
      min: 99
  prometheus: '{{store}}'
ends: rejected invalid-config
shows: ['preset: auto']
