scenario: the inputs of an action that records deployments are told their names here
source: the README of a public action called Deploy to Kubernetes, whose token is that of GitHub
base: [deployment, service, httproute]
with:
  container: web
  token: ghs_0123456789abcdefghijklmnopqrstuvwxyz
users: httproute/web
ends: rejected invalid-config
shows:
  - github-token
  - container
hides:
  - ghs_0123456789
