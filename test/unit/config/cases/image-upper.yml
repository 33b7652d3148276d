inputs:
  image: "ghcr.io/Acme/Checkout:V1"
