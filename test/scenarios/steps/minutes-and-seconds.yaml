scenario: a duration with two units, such as `1m30s`, is accepted
source: https://pkg.go.dev/time#ParseDuration
base: [deployment, service, httproute]
with:
  command: plan
  interval: 1m30s
ends: planned planned
