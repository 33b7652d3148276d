scenario: a percentile of a timer that exports no buckets is rejected, and the error names the missing series
source: https://github.com/quarkusio/registry.quarkus.io/issues/195
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  metrics: |
    - preset: auto
    - name: p95
      query: |
        histogram_quantile(0.95, sum by (le) (rate(http_server_requests_seconds_bucket{namespace="{{namespace}}", pod=~"{{pods}}"}[{{window}}])))
      max: 0.3
relabel:
  - { source_labels: [__name__], regex: "http_requests_total", action: drop }
  - { source_labels: [__name__], regex: "http_request_duration_seconds_(.*)", target_label: __name__, replacement: "http_server_requests_seconds_$1" }
  - { regex: "code", action: labeldrop }
  - { source_labels: [__name__], regex: ".*_bucket", action: drop }
users: httproute/web
ends: rejected metric-not-found
rules: [query-no-data, preset-auto-selected]
shows: [http_server_requests_seconds_bucket]
