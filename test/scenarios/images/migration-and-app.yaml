scenario: a migration init container and the app both get their images by `container=image`
source: https://github.com/kubernetes/kubectl/issues/503
base: [deployment, service, httproute]
with:
  image: |
    migrate=ghcr.io/acme/web:2
    web=ghcr.io/acme/web:2
ends: promoted completed
---
kind: Deployment
spec:
  template:
    spec:
      initContainers: [{ name: migrate, image: "ghcr.io/acme/web:1", command: [./migrate] }]
