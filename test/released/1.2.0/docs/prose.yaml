# The input of test/released/capture-docs.ts for the docs of commit b6f5a9f57.

# What the docs leave out of a fragment. An example gets the first context in which the release accepts it.
contexts:
  - inputs: { prometheus: "https://metrics.example" }
  - inputs: { prometheus: "https://metrics.example", metrics: "- preset: auto" }
  - inputs: { image: "", prometheus: "https://metrics.example" }
  - inputs: { image: "", apply: k8s }
  - inputs: { deployment: ksvc/checkout }
  - inputs: { match: header x-plan=beta }
  - inputs: { load: /, preview: header x-canary=always }
  - inputs: { store: datadog, store-headers: "DD-API-KEY: a\nDD-APPLICATION-KEY: b" }
  - inputs: { store: opensearch, store-url: "https://search.example", store-settings: "index: logs-*" }
  - inputs: { web: "https://stats.example" }
  - inputs:
      watchdog-image: a/b@sha256:7a7f09de08e3dc01c5bbf90657ecc83d5c2da9f5791f1ebe84132b95422878dc
      watchdog-service-account: watchdog
  - inputs: { cluster-name: eu-west, namespace: shop, environment: production }
  - inputs: { command: status, cluster-name: eu-west, page: site }
  - inputs: { command: status, deployment: "" }
  - inputs:
      slack-token: xoxb-sample
      slack-channel: releases
      events-webhook: https://hooks.example/key
      pagerduty-key: kkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkk
      grafana-url: https://grafana.example
      grafana-token: sample

# The forms that the docs describe in words or in a table, without a whole `key: value`.
examples:
  - where: docs/reference/inputs.md, a duration has a unit
    inputs: { interval: 1h30m, timeout: 1d, drain: 1.5m, ready-timeout: 90000ms }
  - where: docs/reference/inputs.md, a list is separated by commas or newlines
    inputs:
      weights: "0.5\n20,50\n100"
      route: httproute/a, httproute/b
      approvers: "Octocat\nhubot"
      allow: "drift\nNetworkPolicy/deny-all"
      copy: "NetworkPolicy, PodDisruptionBudget\nServiceMonitor"
      config-keys: "weights\ninterval"
      slack-webhook: https://hooks.example/key
      slack-mention: "channel, U0123456789\nS0123456789"
      followers: "deployment/worker\ncronjob/nightly"
  - where: docs/reference/inputs.md, the config file takes the same keys, and yaml inputs are a block
    file: "metrics: |\n  - preset: auto\nsteps: |\n  - { weight: 5 }\nchecks: /healthz\nload: /api\n"
  - where: docs/reference/inputs.md, the JSON schema of the config file
    file: |
      weights: [5, "20%"]
      route: [httproute/a, httproute/b]
      min-requests: "50"
      require-evidence: 1.5
      fail-on-rollback: "false"
      pod-logs: off
      metrics:
        - { preset: auto, slo: 99.9, floor: 0.001, replica-labels: [a, b] }
  - where: docs/reference/inputs.md, one `container=image` per line
    inputs: { image: "app=ghcr.io/acme/app:2\nproxy=ghcr.io/acme/proxy:3" }
  - where: docs/reference/inputs.md, several tags of one image
    inputs: { image: "ghcr.io/acme/app:latest\nghcr.io/acme/app:1.4.2\nghcr.io/acme/app:sha-860c190" }
  - where: docs/guides/images.md, a tag with a digest
    inputs: { image: "checkout:latest@sha256:7a7f09de08e3dc01c5bbf90657ecc83d5c2da9f5791f1ebe84132b95422878dc" }
  - where: docs/guides/images.md, an untagged image
    inputs: { image: ghcr.io/acme/checkout }
  - where: docs/reference/inputs.md, `manifest` with only one Deployment
    inputs: { deployment: "", manifest: k8s/deployment.yaml }
  - where: docs/guides/apply.md, followers by a selector
    inputs: { followers: app=shop }
  - where: docs/reference/inputs.md, `route` as `KIND/NAME`
    inputs: { route: "HTTPRoute/checkout\nGRPCRoute/checkout" }
  - where: docs/reference/inputs.md, `route` as `KIND/NAME` for a kind that several routers use
    inputs: { route: Ingress/checkout }
  - where: docs/reference/inputs.md, `services` in different namespaces
    inputs: { services: "shop/checkout, billing/invoices" }
  - where: docs/reference/inputs.md, `page-history` may be `off`
    inputs: { page-history: "off" }
  - where: docs/reference/inputs.md, the name of the Slack channel
    inputs: { slack-token: xoxb-sample, slack-channel: "#releases" }
  - where: docs/reference/inputs.md, `scrape` with a port name
    inputs: { scrape: ":http-metrics/metrics" }
  - where: docs/reference/cli.md, repeat a flag to give a list
    args: [run, --checks, /healthz, --checks, /ready, --load, /a, --load, "/b?c=1", --weights, "5", --weights, "50"]
  - where: docs/reference/cli.md, `--fail-on-rollback=false` and `--on-cancel keep`
    args: [run, --fail-on-rollback=false, --on-cancel, keep, --allow=version-already-failed]
  - where: docs/guides/smoke-tests.md, a port name or `https:8443`
    inputs: { checks: "- { path: /a, port: http }\n- { path: /b, port: 'https:8443' }" }
  - where: docs/guides/load-testing.md, `latency` and `min-size`
    inputs: { load: "- { path: /a, latency: false, min-size: 100, port: 8080 }" }
  - where: docs/guides/header-routing.md, a cookie
    inputs: { match: cookie beta=yes }
  - where: docs/guides/header-routing.md, a prefix
    inputs: { preview: header x-user prefix qa- }
  - where: docs/guides/header-routing.md, a regex
    inputs: { preview: 'header x-email regex (?i).+@acme\.com' }
  - where: docs/guides/header-routing.md, a regex for the cookies
    inputs: { match: "header cookie regex (.*; *)?plan=beta.*" }
  - where: docs/metrics/prometheus.md, `service://` with TLS and a prefix
    inputs: { prometheus: "service://monitoring/https:thanos:9091/prefix" }
  - where: docs/metrics/prometheus.md, `USER:PASSWORD@` in the URL
    inputs: { prometheus: "https://reader:pass@metrics.example/prometheus" }
  - where: docs/metrics/prometheus.md, `USER:PASSWORD@` with a base64 password
    inputs: { prometheus: "https://12345:ab/cd+ef=@metrics.example/api/prom" }
  - where: docs/metrics/prometheus.md, a path and query parameters
    inputs: { prometheus: "https://metrics.example/select/0/prometheus?partial_response=false&storeMatch[]=a" }
  - where: docs/metrics/prometheus.md, headers as JSON
    inputs: { prometheus-headers: '{"Authorization": "Bearer sample", "X-Scope-OrgID": 7}' }
  - where: docs/metrics/prometheus.md, headers as JSON on several lines
    inputs: { prometheus-headers: "{\n  \"X-Scope-OrgID\": \"shop\"\n}" }
  - where: docs/metrics/prometheus.md, curl's `-H`
    inputs: { prometheus-headers: "-H 'Authorization: Bearer sample' -H \"X-A: b\" \\\n-H X-B:c\n--header 'X-C: d'" }
  - where: docs/metrics/prometheus.md, `username:` and `password:` lines
    inputs: { prometheus-headers: "username: reader\npassword: pa:ss wörd€\nX-Scope-OrgID: shop" }
  - where: docs/metrics/vendors.md, basic authentication
    inputs: { store: loki, store-url: "https://logs.example", store-headers: "Authorization: Basic YTpi" }
  - where: docs/metrics/vendors.md, `bucket`, `delay` and `region`
    inputs:
      store: newrelic
      store-headers: "Api-Key: sample"
      store-settings: "account: 1\nregion: eu\nbucket: 2m\ndelay: 3m"
  - where: docs/metrics/vendors.md, Graphite with tags
    inputs:
      store: graphite
      store-url: https://graphite.example
      metrics: |
        - name: errors
          requests: seriesByTag('name=requests','pod=~{{pods}}')
          failures: nonNegativeDerivative(seriesByTag('name=failures','pod=~{{pods}}'))
  - where: docs/metrics/authentication.md, the settings for AWS
    inputs:
      prometheus-login: aws region=eu-west-1 service=aps expires=2027-01-31T12:00:00Z audience=sts endpoint=https://sts.example
  - where: docs/metrics/authentication.md, `resource` for Azure
    inputs: { prometheus-login: "azure resource=https://prometheus.monitor.azure.com" }
  - where: docs/metrics/authentication.md, the first word is enough
    inputs: { prometheus-login: google }
  - where: docs/metrics/authentication.md, CloudWatch's PromQL endpoint
    inputs: { prometheus: "https://monitoring.eu-west-1.amazonaws.com", prometheus-login: aws }
  - where: docs/reference/presets.md, the presets and their aliases
    inputs:
      metrics: |
        - preset: frameworks
        - preset: django
        - preset: rails
        - preset: flask
        - preset: starlette
        - preset: spring-boot
        - preset: micrometer
        - preset: grpc
        - preset: ingress-nginx
  - where: docs/reference/presets.md, `bound` with a unit, and the checks of a preset
    inputs: { metrics: "- { preset: auto, bound: 500ms, slo: 99.9%, burn-rate: 6, per-route: false }" }
  - where: docs/metrics/prometheus.md, the common keys and placeholders
    inputs:
      store: loki
      store-url: https://logs.example
      metrics: |
        - name: errors
          language: promql
          requests: a_total{arm="{{arm}}", service="{{service}}", route="{{route}}"}
          failures: a_total{arm="{{arm}}", service="{{service}}", route="{{route}}", code=~"5..", code!="503"}
          replica-labels: prometheus_replica, replica
          on-no-data: fail
  - where: docs/metrics/queries.md, thresholds with a unit, and `unit`
    inputs:
      metrics: |
        - { name: a, query: 'max(a_bytes{pod=~"{{pods}}"})', max: 512Mi, every: 30s }
        - { name: b, query: 'max(b{pod=~"{{pods}}"})', max: 5%, unit: ratio }
        - { name: c, query: 'max(c{pod=~"{{pods}}"})', max: 5%, unit: percent }
        - { name: d, query: 'max(d{pod=~"{{pods}}"})', max: 500ms, unit: seconds }
        - { name: e, query: 'max(e{pod=~"{{pods}}"})', max: 2s, unit: milliseconds }
        - { name: f, query: 'max(f{pod=~"{{pods}}"})', max: 1G, unit: bytes }
        - { name: g, query: 'max(g{pod=~"{{pods}}"})', max: 500m, unit: cores }
        - { name: h, query: 'max(h_seconds{pod=~"{{pods}}"})', max: 500ms, unit: ms }
        - { name: i, query: 'max(i_ratio{pod=~"{{pods}}"})', max: 5%, unit: '%' }
  - where: docs/metrics/web.md, the JSONPath syntax, and `|` in an external metric
    inputs:
      metrics: |
        - { name: a, url: 'https://stats.example/?w={{window}}', query: '$.a["b.c"]', max: 1 }
        - { name: b, url: 'https://stats.example', query: '{.a.b}', max: 1 }
        - { name: c, url: 'https://stats.example', query: '$.list[-1]', max: 1 }
        - { name: d, url: 'https://stats.example', query: '$.list[?(@.name == "{{deployment}}")].count', max: 1 }
        - { name: e, url: 'https://stats.example', query: '$.status == "ok"', min: 1 }
        - { name: f, external: 'pubsub.example|backlog', max: 1 }
  # `init` and `migrate` write these forms.
  - where: "`migrate`, an image with `github.repository`"
    inputs: { image: "ghcr.io/Acme/Shop:0123abc" }
  - where: "`migrate`, a load test and a check"
    file: |
      load: [{ path: /a, method: HEAD, rate: 5, within: 20s }]
      checks: [{ path: /healthz }]
      allow: [rounding]
      mirror: 100%
  - where: "`init`, several routes and Deployments"
    inputs: { image: "", deployment: "", apply: k8s }
    file: "deployment: web, api\nservices:\n  web: { route: 'nginx/a, nginx/b' }\n  api: { route: replicas }\n"
