file: |
  image: ghcr.io/acme/checkout:1.4.2
  deployment: checkout
  checks:
    - /healthz
    - { path: "/api/orders?limit=1", status: 201, body: '"orders"', within: 2s, port: "https:8443" }
