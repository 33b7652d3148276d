scenario: "`preset: auto` rolls back a slow version by a histogram in milliseconds with no bucket below 100"
source: https://github.com/spiceai/spiceai/issues/12693
base: [deployment, service, httproute, auto-metrics]
with:
  image: ghcr.io/acme/web:2-slow
relabel:
  # Relabelling cannot turn the sum's seconds into milliseconds.
  - { source_labels: [__name__], regex: http_request_duration_seconds_sum, action: drop }
  - { source_labels: [__name__], regex: 'http_request_duration_seconds(.*)', target_label: __name__, replacement: 'http_requests_duration_ms$1' }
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
  - { source_labels: [le], regex: '5|10|25|50', action: drop }
users: httproute/web
ends: rolled-back metric-failed
rules: [preset-auto-selected]
shows: [http_requests_duration_ms]
