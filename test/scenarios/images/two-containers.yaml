scenario: an image without a container name goes to the app, not to the log agent sidecar
source: fluent-bit as a sidecar
base: [deployment, service, httproute]
ends: promoted completed
---
kind: Deployment
spec:
  template:
    spec:
      containers: [{ name: fluent-bit, image: "fluent/fluent-bit:4" }, { name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }]
