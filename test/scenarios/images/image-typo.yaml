scenario: an image that does not exist is rolled back without waiting for the timeout, and the report names it
source: https://kubernetes.io/docs/concepts/containers/images/#imagepullbackoff
base: [deployment-own-registry, service-unnamed-port, httproute, auto-metrics]
with:
  image: registry.example/web:2-missing
users: httproute/web
ends: rolled-back canary-not-ready
rules: [preset-auto-selected]
shows: ["container web: registry.example/web:2-missing", "**What to do next**"]
