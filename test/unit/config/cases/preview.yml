inputs:
  image: ghcr.io/acme/checkout:2
  deployment: checkout
  preview: header x-canary=always
  steps: |
    - { weight: 0, approval: true }
    - { weight: 20 }
