file: |
  image: ghcr.io/acme/checkout:1.4.2
  deployment: checkout
  checks:
    - /healthz
    - workflow: smoke-test.yml
    - { workflow: .github/workflows/load.yaml, within: 1h, at: start }
