inputs:
  command: abort
unknown: [confg]
file: |
  deployment: cart
