scenario: "`command: plan` warns about a bare commit tag, although it is a valid image name"
source: https://github.com/bcgov/traction/pull/695
base: [deployment, service, httproute]
with:
  command: plan
  image: sha-18c0499
ends: planned planned
rules: [image-name-suspect, image-mutable-tag]
shows: [may be rolled back]
