scenario: a query on a `role` label that only Argo Rollouts set is rejected, because its fallbacks would pass every version
source: https://github.com/zimmertr/Kubernetes-Manifests/pull/662
base: [deployment, service, httproute]
with:
  image: ghcr.io/acme/web:2-bad50
  metrics: |
    - name: errors
      query: |
        (sum(rate(http_requests_total{namespace="shop", role="canary", status=~"5.."}[2m])) or vector(0))
        / (sum(rate(http_requests_total{namespace="shop", role="canary"}[2m])) or vector(1))
      max: 0.05
      failure-limit: 1
users: httproute/web
ends: rejected metric-not-found
rules: [selector-unknown-label]
shows: [role]
