scenario: "`preset: auto` rolls back a slow version of a NestJS app by `http_requests_duration_seconds`"
source: https://github.com/digikare/nestjs-prom/pull/36
base: [deployment, service, httproute, auto-metrics]
with:
  image: ghcr.io/acme/web:2-slow900
  interval: 10s
relabel:
  - { source_labels: [__name__], regex: 'http_request_duration_seconds(.*)', target_label: __name__, replacement: 'http_requests_duration_seconds$1' }
  - { regex: code, action: labeldrop }
users: httproute/web
ends: rolled-back metric-failed
rules: [preset-auto-selected]
