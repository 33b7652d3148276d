scenario: a `namespace` with capitals is lowercased
source: https://github.com/FairwindsOps/rok8s-scripts/issues/347
base: [deployment, service, httproute]
with:
  namespace: Shop
users: httproute/web
ends: promoted completed
