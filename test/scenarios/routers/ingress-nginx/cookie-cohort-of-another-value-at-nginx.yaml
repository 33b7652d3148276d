scenario: "`match` on a cookie value that ingress-nginx cannot compare is rejected, and the error suggests `always`"
source: https://github.com/fluxcd/flagger/issues/545
base: [deployment, service-numeric-target, ingress]
with:
  match: cookie type=insider
users: ingress/web
ends: rejected route-unsupported
rules: [preview-route-unsupported, router-end-of-life]
shows: [always]
