# Tests `route`, `preview` and `mirror`. The results are in routing.golden.txt.

route auto, with weights separated by arrows:
  inputs: { route: auto, weights: 10 -> 50 -> 100 }

routes separated by commas:
  inputs:
    route: httproute/first, httproute/second

kinds with their API group:
  inputs:
    route: "VirtualService.networking.istio.io/a\nvirtualservices.networking.istio.io/b"

controller name as the kind:
  inputs:
    route: "alb/checkout"

kind that several routers use:
  inputs:
    route: "ingress/checkout"

kind that several routers use, with its API group:
  inputs:
    route: "Ingress.networking.k8s.io/checkout"

Knative Service with its API group:
  inputs:
    route: "service.serving.knative.dev/checkout"

routes of two routers:
  inputs:
    route: "httproute/a\nvs/b"

name without a kind:
  inputs: { route: checkout }

misspelt replicas:
  inputs:
    route: "replica"

unsupported mesh:
  inputs:
    route: "osm/checkout"

Service as the route:
  inputs:
    route: "service/checkout\nsvc/checkout\nservice"

invalid and duplicate routes:
  inputs:
    route: "httproute\nhtproute/a\nHTTPRoute/a/b\nhttproute/A_b\nreplicas\nhttproute/ok\nhttproute/ok\nvs/other\nbanana/x"

preview header with a step at weight 0:
  inputs:
    image: ghcr.io/acme/checkout:2
    preview: header x-canary=always
    steps: |
      - { weight: 0, approval: true }
      - { weight: 20 }

preview cookie with until 0:
  inputs:
    image: ghcr.io/acme/checkout:2
    preview: cookie canary=always
    weights: 0, 5, 50
    until: "0"

preview in the syntax of an HTTP header:
  inputs:
    image: ghcr.io/acme/checkout:2
    preview: "header X-Canary: yes"

preview header without a value:
  inputs:
    image: ghcr.io/acme/checkout:2
    preview: header x-canary

preview without header or cookie:
  inputs:
    image: ghcr.io/acme/checkout:2
    preview: x-canary=always

preview on the Cookie header:
  inputs:
    image: ghcr.io/acme/checkout:2
    preview: header cookie=canary

preview on the Host header:
  inputs:
    image: ghcr.io/acme/checkout:2
    preview: header host=preview.shop.example

preview value with spaces:
  inputs:
    image: ghcr.io/acme/checkout:2
    preview: header x-canary=a value with spaces

preview by prefix:
  inputs:
    image: ghcr.io/acme/checkout:2
    preview: header x-user prefix qa-

preview by regex on a browser header:
  inputs:
    image: ghcr.io/acme/checkout:2
    preview: header user-agent regex .*Firefox.*

preview prefix with a wildcard:
  inputs:
    image: ghcr.io/acme/checkout:2
    preview: header x-user prefix qa-*

preview regex that is invalid:
  inputs:
    image: ghcr.io/acme/checkout:2
    preview: header x-user regex *qa

preview regex that is not portable:
  inputs:
    image: ghcr.io/acme/checkout:2
    preview: header x-user regex \pL+

preview regex that matches an empty value:
  inputs:
    image: ghcr.io/acme/checkout:2
    preview: header x-user regex .*

preview regex on a cookie:
  inputs:
    image: ghcr.io/acme/checkout:2
    preview: cookie plan regex beta.*

mirror of 20 percent:
  inputs:
    image: ghcr.io/acme/checkout:2
    mirror: 20%
    allow: repeated-requests

mirror with a fraction:
  inputs:
    image: ghcr.io/acme/checkout:2
    mirror: "0.5"
