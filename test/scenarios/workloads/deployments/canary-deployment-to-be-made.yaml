scenario: a `canary-deployment` that does not exist is rejected, with a hint that the action creates its own canary
source: docs/reference/inputs.md, read in a hurry
base: [deployment, service, httproute]
with:
  canary-deployment: web-canary
users: httproute/web
ends: rejected deployment-not-found
rules: [pair-missing]
shows: [canary-deployment]
