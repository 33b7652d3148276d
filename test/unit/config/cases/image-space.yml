inputs:
  image: "ghcr.io/acme/checkout :1"
