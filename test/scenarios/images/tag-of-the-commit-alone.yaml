scenario: a plan warns of the tag of a commit by itself, which could be the name of an image
source: https://github.com/bcgov/traction/pull/695
base: [deployment, service, httproute]
with:
  command: plan
  image: sha-18c0499
ends: planned planned
rules: [image-name-suspect, image-mutable-tag]
shows: [may be rolled back]
