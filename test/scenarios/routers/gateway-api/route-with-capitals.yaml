scenario: a route is named by its kind as the manifest writes it
source: kubectl get HTTPRoute/web
base: [deployment, service, httproute]
with:
  route: HTTPRoute/web
users: httproute/web
ends: promoted completed
