inputs:
  prometheus: "https://user:p%40ss@prometheus.example.com/"
  prometheus-headers: "X-Scope-OrgID: acme"
  metrics: "- name: errors\n  requests: http_requests_total{namespace=\"{{namespace}}\", pod=~\"{{pods}}\"}\n  failures: http_requests_total{namespace=\"{{namespace}}\", pod=~\"{{pods}}\", code=~\"5..\"}\n- name: p99 latency\n  query: histogram_quantile(0.99, sum by (le) (rate(http_request_duration_seconds_bucket{pod=~\"{{pods}}\"}[{{window}}])))\n  max: 0.5\n  unit: s\n"
