scenario: weights with percent signs are accepted
source: docs/reference/inputs.md, "share of the traffic in percent", typed into a form of workflow_dispatch
base: [deployment, service, httproute]
with:
  weights: 20%, 50%
users: httproute/web
ends: promoted completed
