scenario: a Deployment is named as for kubectl rollout status
source: kubectl rollout status deployment/web
base: [deployment, service, httproute]
with:
  deployment: deployment/web
users: httproute/web
ends: promoted completed
