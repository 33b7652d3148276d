scenario: "`deployment: deployment/web`, as in `kubectl rollout status`, is accepted"
source: kubectl rollout status deployment/web
base: [deployment, service, httproute]
with:
  deployment: deployment/web
users: httproute/web
ends: promoted completed
