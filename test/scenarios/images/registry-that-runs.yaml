scenario: given one image in two registries, the registry that the Deployment already uses is chosen
source: https://github.com/docker/metadata-action#usage
base: [deployment, service-unnamed-port, httproute]
with:
  image: |
    acme/web:1.4.2
    ghcr.io/acme/web:1.4.2
users: httproute/web
ends: promoted completed
shows: ["ghcr.io/acme/web:1.4.2"]
---
kind: Deployment
spec:
  template:
    spec:
      containers: [{ name: web, image: "ghcr.io/acme/web:1.4.1", ports: [{ name: http, containerPort: 8080 }] }]
