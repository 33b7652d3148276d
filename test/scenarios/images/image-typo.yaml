scenario: an image that does not exist is said at once, and not waited for
source: https://kubernetes.io/docs/concepts/containers/images/#imagepullbackoff
base: [deployment-own-registry, service-unnamed-port, httproute, auto-metrics]
with:
  image: registry.example/web:2-missing
users: httproute/web
ends: rolled-back canary-not-ready
rules: [preset-auto-selected]
shows: ["container web: registry.example/web:2-missing", "**What to do next**"]
