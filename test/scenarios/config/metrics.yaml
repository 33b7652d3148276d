both-versions-read-the-same:
  scenario: counters that select the same series for canary and stable are rejected, and the error suggests `{{pods}}`
  source: https://github.com/juspay/hyperswitch-helm/pull/308
  with:
    prometheus: "{{store}}"
    image: registry.example/web:2-bad50
    weights: "20, 50"
    metrics: |
      - name: errors
        requests: http_requests_total{app="web"}
        failures: http_requests_total{app="web", code=~"5.."}
  rules: [metric-compares-with-itself, query-same-for-both-versions]
  shows: ["{{pods}}"]
builtin-of-flagger:
  scenario: "Flagger's built-in `request-success-rate` without a query is rejected, and the error suggests `preset: auto`"
  source: https://github.com/fluxcd/flagger/issues/247
  with:
    metrics: |
      - name: request-success-rate
        min: 99
    prometheus: '{{store}}'
  rules: [invalid-metric]
  shows: ["preset: auto"]
flag-of-mimirtool-as-a-header:
  scenario: mimirtool's `--auth-token` flag in `prometheus-headers` is rejected without printing the token
  source: https://github.com/grafana/mimir/pull/9587
  with:
    metrics: |
      - preset: auto
    prometheus: "{{store}}"
    prometheus-headers: --auth-token=reader-4711-abc
  rules: [invalid-provider]
  shows: ["Name: value"]
  hides: [reader-4711-abc]
folded-metrics:
  scenario: a `metrics` list folded into one line by `>` is rejected, and the error suggests `|`
  source: https://github.com/WordPress/openverse/pull/3702
  with:
    prometheus: "{{store}}"
    image: registry.example/web:2
    metrics: >
      - preset: http
      - preset: istio
  rules: [invalid-yaml]
  shows: ["`|`"]
job-with-a-slash-of-the-collector:
  scenario: counters selected by an OpenTelemetry `job` label that both versions share are rejected
  source: https://github.com/grafana/mcp-grafana/issues/681
  with:
    prometheus: "{{store}}"
    image: ghcr.io/acme/web:2-bad50
    metrics: |
      - name: errors
        requests: http_server_request_duration_seconds_count{job="shop/web"}
        failures: http_server_request_duration_seconds_count{job="shop/web", http_response_status_code=~"5.."}
  rules: [metric-compares-with-itself, query-same-for-both-versions]
  shows: ["{{pods}}"]
limit-of-a-preset:
  scenario: "`max` on a preset is rejected, and the error suggests `ceiling` or `bound`"
  source: https://github.com/fluxcd/flagger/blob/main/docs/gitbook/usage/metrics.md
  with:
    metrics: |
      - preset: auto
        max: 1%
    prometheus: '{{store}}'
  rules: [invalid-metric, invalid-type]
limit-of-nothing:
  scenario: a metric with a name and `max` but no query is rejected, and the error asks for a query
  source: https://github.com/fluxcd/flagger/issues/1754
  with:
    prometheus: "{{store}}"
    metrics: |
      - name: error-rate
        max: 1
        every: 30s
  rules: [invalid-metric]
  shows: [query]
metric-name-with-dots:
  scenario: a metric name with OpenTelemetry's dots is rejected, and the error shows the quoted PromQL form
  source: https://github.com/prometheus-community/helm-charts/issues/5787
  with:
    prometheus: "{{store}}"
    metrics: |
      - name: errors
        requests: http.server.request.duration_seconds_count{pod=~"{{pods}}"}
        failures: http.server.request.duration_seconds_count{pod=~"{{pods}}", code=~"5.."}
  rules: [invalid-metric]
  shows: ['{"http.server.request.duration_seconds_count"']
metric-with-a-limit-and-no-query:
  scenario: a metric with an unknown name and only `min` is rejected instead of always passing
  source: https://github.com/fluxcd/flagger/issues/892
  with:
    prometheus: "{{store}}"
    image: registry.example/web:2
    metrics: |
      - name: availability
        min: 99
  rules: [invalid-metric]
  shows: [query]
nginx-counters-by-ingress:
  scenario: ingress-nginx counters selected only by Ingress name are rejected, because they count both versions together
  source: https://github.com/kubernetes/ingress-nginx/issues/7976
  with:
    prometheus: "{{store}}"
    image: registry.example/web:2-bad50
    route: nginx/web
    metrics: |
      - name: errors
        requests: nginx_ingress_controller_requests{ingress="{{route}}"}
        failures: nginx_ingress_controller_requests{ingress="{{route}}", status=~"5.."}
  rules: [metric-compares-with-itself, query-same-for-both-versions]
  shows: [errors]
no-metrics-on-purpose:
  scenario: "`metrics: []` is rejected, and the error explains how to release without metrics"
  source: https://github.com/fluxcd/flagger/issues/1098
  with:
    prometheus: "{{store}}"
    metrics: '[]'
  rules: [invalid-type]
  shows: ["`metrics`"]
objective-of-pyrra-as-counters:
  scenario: Pyrra SLO selectors that match by `service` are rejected, and the error suggests `{{pods}}`
  source: https://github.com/pyrra-dev/pyrra/issues/663
  with:
    prometheus: "{{store}}"
    image: ghcr.io/acme/web:2-bad50
    metrics: |
      - name: errors
        requests: http_requests_total{service="web"}
        failures: http_requests_total{service="web",code=~"5.."}
        slo: "99.95"
  rules: [metric-compares-with-itself, query-same-for-both-versions]
  shows: ["{{pods}}"]
one-histogram-for-both-versions:
  scenario: a histogram that is the only metric and covers both versions is rejected, and the error suggests `{{pods}}`
  source: docs/metrics/prometheus.md, with the selector of a dashboard
  with:
    prometheus: "{{store}}"
    image: registry.example/web:2
    metrics: |
      - name: latency
        histogram: http_request_duration_seconds_bucket{namespace="shop"}
  rules: [metric-compares-with-itself, query-same-for-both-versions]
  shows: ["{{pods}}"]
query-alone:
  scenario: a bare PromQL query as `metrics` is rejected, and the error shows a list entry with `query`
  source: workflows with a canary that is started by hand
  with:
    metrics: sum(rate(http_requests_total{pod=~"{{pods}}",status=~"5.."}[5m])) / sum(rate(http_requests_total{pod=~"{{pods}}"}[5m]))
    prometheus: '{{store}}'
  rules: [invalid-type]
  shows: ["query:"]
selector-that-begins-with-a-brace:
  scenario: a selector that starts with `{`, which YAML reads as a map, is rejected, and the error suggests `|`
  source: https://github.com/prometheus/prometheus/issues/5047
  with:
    prometheus: "{{store}}"
    metrics: |
      - name: errors
        requests: {__name__="http_requests_total", pod=~"{{pods}}"}
        failures: {__name__="http_requests_total", pod=~"{{pods}}", code=~"5.."}
  rules: [invalid-yaml]
  shows: ["requests: |"]
series-as-a-name:
  scenario: a metric with only a series name and `min` is rejected, and the error lists the keys that query a series
  source: https://github.com/fluxcd/flagger/issues/1581
  with:
    prometheus: "{{store}}"
    metrics: |
      - name: http_requests_total
        min: 99
  rules: [invalid-metric]
  shows: [query]
tenant-that-came-out-empty:
  scenario: an `X-Scope-OrgID` header with an empty value is rejected, and the error gives the line number
  source: https://github.com/grafana/k8s-monitoring-helm/pull/1740
  with:
    prometheus: "{{store}}"
    prometheus-headers: |
      X-Scope-OrgID: 
    metrics: |
      - preset: auto
  rules: [invalid-provider]
  shows: [Line 1]
  hides: [sandbox-reader-52be07a1]
token-through-the-api-server:
  scenario: an `Authorization` header with a `service://` address is rejected, because the API server drops it
  source: https://github.com/fluxcd/flagger/issues/717
  with:
    image: registry.example/web:2
    prometheus: "service://monitoring/prometheus:9090"
    prometheus-headers: |
      Authorization: Bearer sandbox-reader-7c41d9e2
    metrics: |
      - preset: auto
  rules: [invalid-provider]
  shows: [Authorization, "service://"]
  hides: [sandbox-reader-7c41d9e2]
