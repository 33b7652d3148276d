scenario: a namespace with the capitals of a branch or an environment is found by the name that Kubernetes takes
source: https://github.com/FairwindsOps/rok8s-scripts/issues/347
base: [deployment, service, httproute]
with:
  namespace: Shop
users: httproute/web
ends: promoted completed
