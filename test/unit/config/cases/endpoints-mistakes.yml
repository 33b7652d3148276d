inputs:
  image: ghcr.io/acme/checkout:1.4.2
  deployment: checkout
  web-headers: "X-Key: hunter2"
  metrics: |
    - { name: a, url: "stats.example/{{arm}}", query: "sum(rate(a[1m]))", max: 1 }
    - { name: b, url: "https://a:hunter2@stats.example", query: "$.{{deploymnt}}", max: 1 }
    - { name: c, url: "service://a/b:80/../c", histogram: a_bucket }
    - { name: d, url: "https://stats.example/?since={{window}}", requests: $.all, failures: $.failed }
    - { name: e, external: a/b, labels: 'app="a"', max: 1 }
    - { name: f, external: a, query: up, max: 1 }
    - { name: g, external: a }
    - { name: h, url: /a, labels: a=b, query: $.a, max: 1 }
