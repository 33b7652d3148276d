scenario: "`preset: auto` rolls back a slow version of a Jetty app"
source: https://github.com/komoot/photon/pull/998
base: [deployment-own-registry, service-unnamed-port, httproute, auto-metrics]
with:
  image: registry.example/web:2-slow900
  interval: "10s"
relabel:
  - { source_labels: [__name__], regex: "http_requests_total", action: drop }
  - { source_labels: [__name__], regex: "http_request_duration_seconds_(.*)", target_label: __name__, replacement: "jetty_server_requests_seconds_$1" }
  - { regex: "code", action: labeldrop }
users: httproute/web
ends: rolled-back metric-failed
rules: [preset-auto-selected]
