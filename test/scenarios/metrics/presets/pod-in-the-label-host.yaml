scenario: a bad version is rolled back when the app writes its pod name into the `host` label
source: https://github.com/elastic/beats/issues/36317
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  image: registry.example/web:2-bad50
  metrics: |
    - name: errors
      requests: http_server_requests_seconds_count{application="web", host=~"{{pods}}"}
      failures: http_server_requests_seconds_count{application="web", host=~"{{pods}}", exception!="None"}
relabel:
  - { source_labels: [__name__], regex: "http_requests_total", action: drop }
  - { source_labels: [__name__], regex: "http_request_duration_seconds_(.*)", target_label: __name__, replacement: "http_server_requests_seconds_$1" }
  - { regex: "code", action: labeldrop }
  - { source_labels: [pod], target_label: host }
  - { target_label: application, replacement: "web" }
  - { target_label: exception, replacement: "None" }
  - { source_labels: [status], regex: "5..", target_label: exception, replacement: "IllegalStateException" }
  - { regex: "pod|namespace|kubernetes_.*|pod_template_hash|app|version", action: labeldrop }
users: httproute/web
ends: rolled-back metric-failed
