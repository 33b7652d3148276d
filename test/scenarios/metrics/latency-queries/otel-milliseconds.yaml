scenario: a good version is promoted by a percentile in milliseconds
source: https://opentelemetry.io/docs/specs/semconv/http/http-metrics/
base: [deployment, service, httproute]
with:
  metrics: |
    - name: p95
      query: histogram_quantile(0.95, sum by (le) (rate(http_server_duration_milliseconds_bucket{pod=~"{{pods}}"}[{{window}}])))
      max: 500
      unit: ms
relabel:
  - { source_labels: [__name__], regex: http_request_duration_seconds_(.*), target_label: __name__, replacement: http_server_duration_milliseconds_$1 }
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
ends: promoted completed
