scenario: an image that was built and never pushed goes back, and the message says to push it
source: https://github.com/floms/action-caprover/issues/4
base: [deployment, service, httproute]
with:
  image: web:missing
users: httproute/web
ends: rolled-back canary-not-ready
rules: [image-without-registry]
