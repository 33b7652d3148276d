inputs:
  image: ghcr.io/acme/checkout:1.4.2
  deployment: checkout
  metrics: |
    - { name: a, url: /a, query: $.a, max: 1 }
    - { name: b, url: "service://{{namespace}}/{{service}}:80/stats", requests: $.all, failures: $.failed }
    - { name: c, external: "datadogmetric@shop:{{arm}}", labels: "app in (a, b), !old", max-increase: 20% }
    - preset: pods
