scenario: an image without a registry that was never pushed gets a warning and is rolled back
source: https://github.com/floms/action-caprover/issues/4
base: [deployment, service, httproute]
with:
  image: web:missing
users: httproute/web
ends: rolled-back canary-not-ready
rules: [image-without-registry]
