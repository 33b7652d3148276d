scenario: an init container that migrates gets its image by name, as the app does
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
