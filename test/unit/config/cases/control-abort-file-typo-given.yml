bare: true
inputs:
  command: 'abort'
  deployment: 'checkout'
file: |
  deploymnet: cart
  namespace: shop
