scenario: an image of the registry beside a cluster of kind is released
source: https://kind.sigs.k8s.io/docs/user/local-registry/
base: [deployment, service, httproute, auto-metrics]
with:
  image: localhost:5001/web:2
users: httproute/web
ends: promoted completed
rules: [preset-auto-selected]
