scenario: a Deployment named by the capitals of the repository is found by the name that Kubernetes takes
source: https://github.com/docker/build-push-action/blob/master/TROUBLESHOOTING.md
base: [deployment, service, httproute, auto-metrics]
with:
  deployment: Web
users: httproute/web
ends: promoted completed
rules: [preset-auto-selected]
