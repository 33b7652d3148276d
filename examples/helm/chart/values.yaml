image:
  repository: ghcr.io/acme/checkout
  tag: 1.4.1
pageSize: 20
