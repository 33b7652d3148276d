inputs:
  image: ghcr.io/acme/checkout:1.4.2
  deployment: checkout
  checks: |
    - healthz
    - https://shop.example/api/orders
    - path: /../../secrets
    - status: 200
    - path: /a
      status: 600
      within: 2
      port: "70000"
    - path: /b
      body: ""
      headers: {}
      within: 5m
