inputs:
  image: ghcr.io/acme/checkout:1.4.2
  deployment: checkout
  route: replicas
  strategy: blue-green
