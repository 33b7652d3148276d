# Tests the config file's syntax and keys, and how inputs override it. The results are in config-file.golden.txt.

complete release in the config file:
  bare: true
  file: |
    image:
      - app=ghcr.io/acme/checkout:1.4.2
      - proxy=localhost:5000/proxy@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
    deployment: checkout
    service: checkout
    route: [httproute/checkout, GRPCRoutes/checkout-grpc]
    steps:
      - weight: 2.5
        interval: 30s
      - weight: 50
    prometheus: https://prometheus.example.com/tenant/
    comment: true
    commit-status: auto
    pod-logs: off
    fail-on-rollback: false
    timeout: 1h30m
    drain: 0s
    metrics:
      - name: p99
        query: rate(x{pod=~"{{pods}}"}[{{window}}])
        max-increase: 20%
        on-no-data: fail
        dry-run: true
        every: 15s
        failure-limit: 2

inputs that override the file:
  inputs:
    weights: "7"
    image: "a:1"
    deployment: "mine"
  file: |
    deployment: other
    weights: 1, 2
    steps:
      - weight: 3
    comment: false

capitalised YAML booleans:
  bare: true
  file: |
    image: a:1
    deployment: "5"
    fail-on-rollback: False
    comment: TRUE

alternative spellings of values:
  file: |
    image: [ghcr.io/acme/checkout:latest]
    weights: 5% 20% 50%
    interval: 1 min
    fail-on-rollback: "No"
    comment: on

empty file:
  file: ""

anchors and an unknown alias:
  file: |
    metrics:
      - name: a
        query: &q sum(up{pod=~"{{pods}}"})
        max: 1
      - name: b
        query: *q
        min: 0
      - name: c
        query: *nope
        min: 0

merge keys:
  file: |
    steps:
      - &first { weight: 5, interval: 30s }
      - { weight: 50, <<: *first }
      - <<: [*first, { approval: true }]
        weight: 80

block scalars moved over from the workflow:
  file: |
    metrics: |
      - preset: auto
      - name: queue
        query: max(queue_length{pod=~"{{pods}}"})
        max: 10
        every: soon
    steps: |
      steps:
        - weight: 10
        - weight: 50

CRLF line endings:
  file: "weights: 5\r\ninterval: 60\r\n"

second colon on a line:
  bare: true
  file: |
    weights: 5
    metrics:
      - name: a
        query: up: down
    interval: 60

tabs as indentation:
  file: |
    metrics:
    	- name: a

duplicate keys:
  file: |
    weights: 5
    interval: 60s
    weights: 10
    metrics:
      - name: a
        name: b
        query: up{pod=~"{{pods}}"}
        max: 1

two YAML documents:
  file: |
    weights: 5
    ---
    weights: 6

list at the top level:
  file: |
    - weights: 5

Kubernetes manifest as the config file:
  file: |
    apiVersion: flagger.app/v1beta1
    kind: Canary
    metadata: { name: checkout }
    spec: {}

keys under with:
  file: |
    with:
      deployment: checkout

unknown keys:
  file: |
    wieghts: 5
    deploymnt: x
    zzzzzz: 1
    readyTimeout: 5m
    Metrics: []
    ? [a]
    : b

keys that only the workflow may set:
  file: |
    command: run
    config: x.yml
    namespace: shop
    kubeconfig: x
    context: y
    github-token: t0ps3cret
    prometheus-headers: "Authorization: Bearer t0ps3cret"
    watchdog-image: a
    watchdog-after: 60s
    password: t0ps3cret
    prometheus-token: t0ps3cret
    prometheus: https://user:t0ps3cret@prometheus.example.com

token in the Prometheus URL:
  file: |
    prometheus: https://prometheus.example.com?api_key=t0ps3cret

values of the wrong type:
  bare: true
  file: |
    deployment: 5
    service: [a]
    fail-on-rollback: maybe
    comment: yes
    pod-logs: sumary
    image: []
    route: {a: b}

workflow expressions:
  bare: true
  file: |
    image: ghcr.io/acme/checkout:${{ github.sha }}
    deployment: ${{ vars.NAME }}

errors in both the inputs and the file:
  bare: true
  inputs:
    image: ghcr.io/acme/checkout:1.4.2
    weights: 10, 5
    interval: "60"
  unknown: [promethus]
  file: |
    # one release, many slips
    deployment: checkout
    prometheus: service://monitoring/prometheus:9090
    timeout: 5
    metrics:
      - name: errors
        requests: http_requests_total{pod=~"{{pods}}"}
        failures: http_requests_total{pod=~"{{pods}}", code=~"5.."}
      - name: p99 latency
        query: histogram_quantile(0.99, rate(x_bucket{pod=~"{{pod}}"}[{{window}}]))
        max-incerase: 20%
        max: 0.5
    route: htproute/checkout
