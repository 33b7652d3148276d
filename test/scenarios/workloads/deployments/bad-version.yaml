scenario: a version that fails half of its requests is rolled back, and the report says what to do next
source: docs/concepts/canary-analysis.md
base: [deployment-own-registry, service-unnamed-port, httproute, auto-metrics]
with:
  image: registry.example/web:2-bad50
  interval: 10s
users: httproute/web
ends: rolled-back metric-failed
rules: [preset-auto-selected]
result: { steps: [{ metrics: [{ name: "http: failures", verdict: failed }, { name: "http: latency", verdict: pass }] }] }
shows: ["`http: failures`", "**What to do next**: Find the cause", mermaid]
