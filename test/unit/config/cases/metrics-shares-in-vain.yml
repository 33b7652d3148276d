file: |
  metrics:
    - { name: percent, min: 0.99, query: '100 * sum(rate(a{pod=~"{{pods}}",code!~"5.."}[1m])) / sum(rate(a{pod=~"{{pods}}"}[1m]))' }
    - { name: rest, min: 99, query: '1 - sum(rate(a{pod=~"{{pods}}",code=~"5.."}[1m])) / sum(rate(a{pod=~"{{pods}}"}[1m]))' }
    - { name: both, max: 99, query: '(1 - sum(rate(a{pod=~"{{pods}}",code=~"5.."}[1m])) / sum(rate(a{pod=~"{{pods}}"}[1m]))) * 100' }
    - { name: side, min: 0.99, query: 'sum(rate(a{pod=~"{{pods}}",code=~"5.."}[1m])) / sum(rate(a{pod=~"{{pods}}"}[1m]))' }
    - { name: fine, max: 1, query: '100 - sum(rate(a{pod=~"{{pods}}",code!~"5.."}[1m])) / sum(rate(a{pod=~"{{pods}}"}[1m])) * 100' }
    - { name: converted, max: 512Mi, query: 'max(a_bytes{pod=~"{{pods}}"}) / 1024' }
    - { name: never, min: 99, query: '1 - sum(rate(a{pod=~"{{pods}}",code=~"5.."}[1m])) / sum(rate(a{pod=~"{{pods}}"}[1m])) * 100' }
    - { name: by code, min: 0.9, query: 'sum by (code) (rate(a{pod=~"{{pods}}",code="200"}[1m])) / sum by (code) (rate(a{pod=~"{{pods}}"}[1m]))' }
    - { name: any failure, max: 0.5, query: 'sum by (end) (rate(a{pod=~"{{pods}}",end="lost"}[1m])) / sum by (end) (rate(a{pod=~"{{pods}}"}[1m]))' }
    - { name: per mille, max: 5, query: 'sum(rate(a{pod=~"{{pods}}",code=~"5.."}[1m])) / sum(rate(a{pod=~"{{pods}}"}[1m])) * 1000' }
