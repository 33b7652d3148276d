inputs:
  image: |
    a=ghcr.io/acme/checkout:null
    b=ghcr.io//checkout:1
    c=ghcr.io/acme/checkout:{{ github.sha }}
    d=ghcr.io/acme/checkout:$(git rev-parse HEAD)
    e=refs/tags/v1.4.2
    f=ghcr.io/acme/checkout:12/merge
    g=ghcr.io/acme/checkout:1.4.2+7
