scenario: weights below 1% are rounded up with a warning when the ingress-nginx version is unknown
source: https://github.com/kubernetes/ingress-nginx/issues/9745
base: [deployment, service, ingress]
with:
  weights: 0.2, 0.5, 5
users: ingress/web
ends: promoted completed
rules: [router-end-of-life, weight-granularity]
shows:
  - canary-weight-total
