inputs:
  image: |
    a=Array
    b=1.4.2
    c=/acme/checkout:1
    deployment/checkout d=ghcr.io/acme/checkout:1
    e=4711
    f=sha-860c190
