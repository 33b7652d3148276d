scenario: "`route: HTTPRoute/web`, with the kind capitalised as in a manifest, is accepted"
source: kubectl get HTTPRoute/web
base: [deployment, service, httproute]
with:
  route: HTTPRoute/web
users: httproute/web
ends: promoted completed
