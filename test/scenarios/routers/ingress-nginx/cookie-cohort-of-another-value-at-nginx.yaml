scenario: a cohort by a cookie value that nginx cannot compare is refused with the one that it can
source: https://github.com/fluxcd/flagger/issues/545
base: [deployment, service-numeric-target, ingress]
with:
  match: cookie type=insider
users: ingress/web
ends: rejected route-unsupported
rules: [preview-route-unsupported, router-end-of-life]
shows: [always]
