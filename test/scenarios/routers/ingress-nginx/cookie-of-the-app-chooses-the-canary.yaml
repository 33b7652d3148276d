scenario: a release through ingress-nginx with `preview` on a cookie is promoted
source: https://github.com/fluxcd/flagger/issues/1834
base: [deployment, service-numeric-target, ingress]
with:
  preview: cookie next=always
users: ingress/web
ends: promoted completed
rules: [router-end-of-life]
