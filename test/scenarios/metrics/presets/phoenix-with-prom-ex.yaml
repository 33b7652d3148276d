scenario: "`preset: auto` is rejected for PromEx's prefixed counter, and the error suggests selectors"
source: https://github.com/akoutmos/prom_ex/issues/81
base: [deployment, service, httproute, auto-metrics]
relabel:
  - { source_labels: [__name__], regex: 'http_requests_total', target_label: __name__, replacement: 'web_prom_ex_phoenix_http_requests_total' }
  - { source_labels: [__name__], regex: 'http_request_duration_seconds(.*)', target_label: __name__, replacement: 'web_prom_ex_phoenix_http_request_duration_milliseconds$1' }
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
  - { regex: 'code', action: labeldrop }
users: httproute/web
ends: rejected metric-not-found
rules: [preset-ambiguous-counter]
shows: ["requests: web_prom_ex_phoenix_http_requests_total{"]
