scenario: a slow version is rolled back by its latency metric, although no request fails
source: docs/concepts/canary-analysis.md
base: [deployment-own-registry, service-unnamed-port, httproute, auto-metrics]
with:
  image: registry.example/web:2-slow900
  interval: 10s
users: httproute/web
ends: rolled-back metric-failed
rules: [preset-auto-selected]
result: { steps: [{ metrics: [{ name: "http: failures", failures: { canary: 0 } }, { name: "http: latency", verdict: failed }] }], harm: { canaryFailures: 0 } }
shows: ["`http: latency`"]
