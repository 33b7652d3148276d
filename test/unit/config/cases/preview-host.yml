inputs:
  image: ghcr.io/acme/checkout:2
  deployment: checkout
  preview: header host=preview.shop.example
