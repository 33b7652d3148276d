scenario: a query on an `app` label that the canary does not have keeps its threshold, and has no value for the canary, which the app's error rate stops
source: https://github.com/fluxcd/flagger/issues/402
base: [deployment, service]
with:
  image: ghcr.io/acme/web:2-bad50
  weights: 25, 50
  interval: 15s
  metrics: |
    - name: "rejected requests"
      query: |
        sum(rate(rejected_requests{app="web"}[2m]))
      max: 10
      failed-checks: 1
relabel:
  - { source_labels: [__name__], regex: http_requests_total, target_label: __name__, replacement: rejected_requests }
users: virtualservice/web
ends: rolled-back metric-failed
result: { steps: [{ metrics: [{ canary: null }, { name: 'http: failures', verdict: failed }] }] }
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: web }
spec: { hosts: [web], http: [{ route: [{ destination: { host: web } }] }] }
