scenario: a version that is slow is called slow
source: docs/judgement.md
base: [deployment-own-registry, service-unnamed-port, httproute, auto-metrics]
with:
  image: registry.example/web:2-slow900
  interval: 10s
users: httproute/web
ends: rolled-back metric-failed
shows:
  - "too many slow requests (`http: latency`)"
  - "`http: latency` too slow"
  - "**0 user requests failed**"
hides:
  - "latency` failed"
  - "latency failed"
