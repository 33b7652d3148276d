bare: true
inputs:
  command: 'abort'
file: |
  deployment: checkout
  deployment: cart
