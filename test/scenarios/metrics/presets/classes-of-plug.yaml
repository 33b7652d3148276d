scenario: "`preset: auto` rolls back a bad version of an Elixir app whose counter has the status class as a word"
source: https://hexdocs.pm/prometheus_ex/Prometheus.Contrib.HTTP.html
base: [deployment, service, httproute, auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
relabel:
  - { source_labels: [__name__], regex: http_request_duration_.*, action: drop }
  - { target_label: status_class, replacement: success }
  - { source_labels: [code], regex: 5.., target_label: status_class, replacement: server-error }
  - { regex: code|status, action: labeldrop }
users: httproute/web
ends: rolled-back metric-failed
rules: [preset-auto-selected, preset-no-latency]
