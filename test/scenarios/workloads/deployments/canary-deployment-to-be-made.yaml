scenario: a name for the canary that the action should make is told that it makes one by itself
source: docs/reference/inputs.md, read in a hurry
base: [deployment, service, httproute]
with:
  canary-deployment: web-canary
users: httproute/web
ends: rejected deployment-not-found
rules: [pair-missing]
shows: [canary-deployment]
