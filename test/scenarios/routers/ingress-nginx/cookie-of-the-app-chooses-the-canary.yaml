scenario: users whom the app gives a cookie have the new version at nginx, then the weights follow
source: https://github.com/fluxcd/flagger/issues/1834
base: [deployment, service-numeric-target, ingress]
with:
  preview: cookie next=always
users: ingress/web
ends: promoted completed
rules: [router-end-of-life]
