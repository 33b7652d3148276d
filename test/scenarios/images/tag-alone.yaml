scenario: "`command: plan` warns when the version output of docker/metadata-action is given as the image"
source: https://github.com/docker/metadata-action/issues/46
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  command: plan
  image: sha-860c190
users: httproute/web
ends: planned planned
rules: [image-name-suspect, image-mutable-tag]
shows: [may be rolled back]
