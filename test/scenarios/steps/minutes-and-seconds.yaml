scenario: a duration of two units is read as Go and kubectl read it
source: https://pkg.go.dev/time#ParseDuration
base: [deployment, service, httproute]
with:
  command: plan
  interval: 1m30s
ends: planned planned
