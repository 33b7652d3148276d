# Only the first: the others are recent, filled in, or of no version.
inputs:
  metrics: |
    - { name: yesterday, max: 2, query: 'sum(rate(a{pod=~"{{pods}}"}[5m] offset 1d))' }
    - { name: recent, max: 2, query: 'sum(a{pod=~"{{pods}}"} offset 5m)' }
    - { name: filled, max: 2, query: 'sum(a{pod=~"{{pods}}"} offset 1h) or vector(0)' }
    - { name: of all, max: 2, query: 'sum(a{pod=~"{{pods}}"}) / sum(a offset 1h)' }
