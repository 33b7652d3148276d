bare: true
inputs:
  command: 'abort'
  deployment: 'checkout'
  weights: '20, 10'
  comment: 'yes'
  fail-on-rollback: 'no'
  until: 'soon'
  manifest: 'x.yml'
  prometheus: 'prometheus:9090'
unknown: [ref]
file: |
  holt: 3d
  image: UPPER:1
  metrics:
    - name: errors
      query: sum(
