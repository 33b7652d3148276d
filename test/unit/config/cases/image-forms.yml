# As in a map, as kubectl takes them, and with the scheme of skopeo; behind `|` a comment is a part of the text.
inputs:
  image: |
    # the app, and what serves its files
    app: docker://ghcr.io/acme/checkout:1.4.2 # of this push
    web=ghcr.io/acme/checkout-web:1.4.2 proxy=ghcr.io/acme/proxy:7
