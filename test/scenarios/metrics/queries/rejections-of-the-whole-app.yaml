scenario: a query on an `app` label that the canary does not have is rejected, and the error suggests `{{pods}}`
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
ends: rejected invalid-config
rules: [query-unusual-gate, query-same-for-both-versions, query-selects-by-app-name]
shows: ["{{pods}}"]
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: web }
spec: { hosts: [web], http: [{ route: [{ destination: { host: web } }] }] }
