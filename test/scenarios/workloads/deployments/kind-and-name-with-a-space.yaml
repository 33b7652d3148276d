scenario: a Deployment that is named with its kind and a space, as for kubectl, is released
source: a public workflow with actions-hub/kubectl and `set image deploy NAME`
base: [deployment, service, httproute]
with:
  image: web=ghcr.io/acme/web:v1.4.0-3-g9fceb02
  deployment: deploy web
users: httproute/web
ends: promoted completed
