inputs:
  image: ghcr.io/acme/checkout:1.4.2
  deployment: checkout
  checks: |
    /healthz
    /ready
