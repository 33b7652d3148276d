scenario: "`preset: auto` rolls back a bad version by Linkerd's per-Deployment proxy metrics"
source: https://github.com/linkerd/linkerd2/issues/687
base: [deployment, service, httproute, auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
relabel:
  - { source_labels: [__name__], regex: http_request_duration_.*, action: drop }
  - { source_labels: [__name__], regex: http_requests_total, target_label: __name__, replacement: response_total }
  - { target_label: classification, replacement: success }
  - { source_labels: [code], regex: 5.., target_label: classification, replacement: failure }
  - { target_label: direction, replacement: inbound }
  - { source_labels: [pod], regex: "(.*)-[^-]+-[^-]+", target_label: deployment }
  - { regex: code|status, action: labeldrop }
users: httproute/web
ends: rolled-back metric-failed
rules: [preset-auto-selected, preset-no-latency]
