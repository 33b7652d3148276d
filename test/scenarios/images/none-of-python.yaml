scenario: "`command: plan` warns about the image `None:None`, which Python prints for unset values"
source: https://github.com/jupyterhub/zero-to-jupyterhub-k8s/issues/472
base: [deployment, service, httproute]
with:
  command: plan
  image: "None:None"
ends: planned planned
rules: [image-name-suspect]
shows: [may be rolled back]
