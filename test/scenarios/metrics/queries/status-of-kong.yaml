scenario: a bad version is rolled back by Kong's per-Service counter, which has no label for the app's pods
source: https://github.com/fluxcd/flagger/issues/795
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  image: registry.example/web:2-bad50
  metrics: |
    - name: success
      query: |
        sum(rate(kong_http_status{job="kong", service="{{namespace}}.{{service}}.80", code="200"}
          [1m]))
        / sum(rate(kong_http_status{job="kong", service="{{namespace}}.{{service}}.80"}
          [1m])) * 100
      min: 95
relabel:
  - { source_labels: [__name__], regex: "http_requests_total", target_label: __name__, replacement: "kong_http_status" }
  - { source_labels: [__name__], regex: "http_request_duration_seconds.*", action: drop }
  - { source_labels: [pod], regex: "(.*)-[^-]+-[^-]+", target_label: service, replacement: "shop.$1.80" }
  - { target_label: job, replacement: "kong" }
  - { source_labels: [pod], target_label: instance }
  - { regex: "pod|namespace|kubernetes_.*|pod_template_hash|app|version|status", action: labeldrop }
users: httproute/web
ends: rolled-back metric-failed
