bare: true
inputs:
  command: 'abort'
file: |
  deploymnet: checkout
