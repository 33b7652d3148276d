# Tests the `checks` input. The results are in checks.golden.txt.

HTTP check with every key:
  file: |
    image: ghcr.io/acme/checkout:1.4.2
    deployment: checkout
    checks:
      - /healthz
      - { path: "/api/orders?limit=1", status: 201, body: '"orders"', within: 2s, port: "https:8443" }

paths separated by commas:
  inputs: { checks: "/healthz, /ready" }

paths on separate lines:
  inputs:
    checks: |
      /healthz
      /ready

method, port, status and httpGet shorthands:
  inputs:
    checks: |
      - GET /healthz, /ready
      - :8081/actuator/health
      - /version: 200
      - httpGet: { path: /live, port: http, scheme: HTTP }

invalid HTTP checks:
  inputs:
    checks: |
      - healthz
      - https://shop.example/api/orders
      - path: /../../secrets
      - status: 200
      - path: /a
        status: 600
        within: 2
        port: "70000"
      - path: /b
        body: ""
        headers: {}
        within: 5m

workflow checks:
  file: |
    image: ghcr.io/acme/checkout:1.4.2
    deployment: checkout
    checks:
      - /healthz
      - workflow: smoke-test.yml
      - { workflow: load.yaml, within: 1h, at: start }

invalid workflow checks:
  inputs:
    checks: |
      - smoke-test.yml
      - workflow: Smoke test
      - workflow: acme/tests/.github/workflows/smoke.yml@main
      - workflow: smoke.yml
        path: /healthz
        status: 200
      - workflow: smoke.yml
        within: 30s
        at: end
      - path: /a
        at: start
      - worklfow: b.yml
      - workflow: c.yml
        within: 7h

Job and workflow that are each listed twice:
  inputs:
    checks: |
      - job: k8s/smoke.yaml
      - job: ./k8s/smoke.yaml
      - workflow: smoke.yml
      - workflow: smoke.yml
  workspace:
    k8s/smoke.yaml: |
      apiVersion: batch/v1
      kind: Job
      metadata: {name: smoke}
      spec: {template: {spec: {containers: [{name: test, image: "curl:8"}]}}}
