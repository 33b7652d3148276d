scenario: "`deployment: deploy web`, with a space as in kubectl, is accepted"
source: a public workflow with actions-hub/kubectl and `set image deploy NAME`
base: [deployment, service, httproute]
with:
  image: web=ghcr.io/acme/web:v1.4.0-3-g9fceb02
  deployment: deploy web
users: httproute/web
ends: promoted completed
