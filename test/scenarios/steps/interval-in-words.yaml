scenario: "`interval: 3 seconds` is accepted"
source: a form of workflow_dispatch with a text field
base: [deployment, service, httproute]
with:
  interval: 3 seconds
users: httproute/web
ends: promoted completed
rules: [interval-short]
