scenario: "`bound` matches the zero-padded `le` values of nginx's Lua exporter, and a slow version is rolled back"
source: https://github.com/knyar/nginx-lua-prometheus/issues/9
base: [deployment, service, httproute]
with:
  image: ghcr.io/acme/web:2-slow
  metrics: |
    - name: latency
      histogram: nginx_http_request_duration_seconds_bucket{pod=~"{{pods}}"}
      bound: 0.1
      unit: s
relabel:
  - { source_labels: [__name__], regex: '(http_.*)', target_label: __name__, replacement: 'nginx_$1' }
  - { source_labels: [le], regex: '(\d+)', target_label: le, replacement: '$1.0' }
  - { source_labels: [le], regex: '(\d\..*)', target_label: le, replacement: '0$1' }
  - { source_labels: [le], regex: '(.*\.\d)', target_label: le, replacement: '$1x' }
  - { source_labels: [le], regex: '(.*\.\d\d|.*x)', target_label: le, replacement: '$1x' }
  - { source_labels: [le], regex: '(.*)xx', target_label: le, replacement: '$100' }
  - { source_labels: [le], regex: '(.*)x', target_label: le, replacement: '$10' }
  - { regex: 'code', action: labeldrop }
users: httproute/web
ends: rolled-back metric-failed
