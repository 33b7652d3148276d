scenario: an image that matches two containers is rejected, and the error suggests `container=image` for each
source: https://github.com/OperationCode/operationcode_backend/issues/235
base: [deployment, service, httproute]
with:
  image: ghcr.io/acme/rails:2
ends: rejected invalid-config
rules: [image-container-ambiguous]
shows: ["web=ghcr.io/acme/rails:2", "sidekiq=ghcr.io/acme/rails:2"]
---
kind: Deployment
spec:
  template:
    spec:
      containers: [{ name: web, image: "ghcr.io/acme/rails:1", ports: [{ name: http, containerPort: 8080 }] }, { name: sidekiq, image: "ghcr.io/acme/rails:1", command: [bundle, exec, sidekiq] }]
