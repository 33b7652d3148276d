scenario: "`preset: auto` rolls back a bad version that exports only a histogram in milliseconds with a status label"
source: https://github.com/coryodaniel/metrics-mock
base: [deployment, service, httproute, auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
relabel:
  - { source_labels: [__name__], regex: 'http_requests_total', action: drop }
  - { source_labels: [__name__], regex: 'http_request_duration_seconds(.*)', target_label: __name__, replacement: 'http_request_duration_milliseconds$1' }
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
  - { regex: 'status', action: labeldrop }
users: httproute/web
ends: rolled-back metric-failed
rules: [preset-auto-selected]
shows: [http_request_duration_milliseconds]
