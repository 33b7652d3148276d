bare: true
inputs:
  command: 'rollback'
file: |
  image: ghcr.io/acme/checkout:1
  deployment: checkout
