scenario: a release with too little traffic is rolled back for lack of data, and is not reported as a failed metric
source: docs/concepts/canary-analysis.md
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  weights: 5, 50
  interval: 10s
  no-data-timeout: 20s
  metrics: |
    - name: errors
      requests: http_requests_total{pod=~"{{pods}}"}
      failures: http_requests_total{pod=~"{{pods}}", code=~"5.."}
users: httproute/web
rps: 1
ends: rolled-back metric-no-data
result: { steps: [{ weight: 5 }, { weight: 50, metrics: [{ name: errors, verdict: pending }] }] }
shows: ["| ⚪ | **50%** |", "With little traffic, use longer intervals"]
hides: ["❌"]
