inputs:
  image: ghcr.io/acme/checkout:1.4.2
  deployment: checkout
  checks: |
    - smoke-test.yml
    - workflow: Smoke test
    - workflow: acme/tests/.github/workflows/smoke.yml@main
    - workflow: smoke.yml
      path: /healthz
      status: 200
    - workflow: smoke.yml
      within: 30s
      at: end
    - path: /a
      at: start
    - worklfow: b.yml
    - workflow: c.yml
      within: 7h
