scenario: "`preset: auto` rolls back a bad version when the OpenTelemetry histogram has no unit in its name"
source: https://github.com/open-telemetry/opentelemetry.io/issues/4905
base: [deployment-own-registry, service-unnamed-port, httproute, auto-metrics]
with:
  image: registry.example/web:2-bad50
relabel:
  - { source_labels: [__name__], regex: "http_requests_total", action: drop }
  - { source_labels: [__name__], regex: "http_request_duration_seconds_(.*)", target_label: __name__, replacement: "http_server_duration_$1" }
  - { source_labels: [code], target_label: http_status_code }
  - { regex: "code|status", action: labeldrop }
  - { source_labels: [le], regex: '10', target_label: le, replacement: '10000' }
  - { source_labels: [le], regex: '5', target_label: le, replacement: '5000' }
  - { source_labels: [le], regex: '2\.5', target_label: le, replacement: '2500' }
  - { source_labels: [le], regex: '1', target_label: le, replacement: '1000' }
  - { source_labels: [le], regex: '0\.5', target_label: le, replacement: '500' }
  - { source_labels: [le], regex: '0\.25', target_label: le, replacement: '250' }
  - { source_labels: [le], regex: '0\.1', target_label: le, replacement: '100' }
  - { source_labels: [le], regex: '0\.05', target_label: le, replacement: '50' }
  - { source_labels: [le], regex: '0\.025', target_label: le, replacement: '25' }
  - { source_labels: [le], regex: '0\.01', target_label: le, replacement: '10' }
  - { source_labels: [le], regex: '0\.005', target_label: le, replacement: '5' }
users: httproute/web
ends: rolled-back metric-failed
rules: [preset-auto-selected]
