scenario: an init container that the manifest moves to `latest` gets a warning when `image` sets only the app
source: a Deployment file with one placeholder tag for the app and its migration
base: [deployment, service, httproute]
with:
  deployment: ""
  manifest: web.yaml
  command: plan
files:
  web.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: web }
    spec:
      selector: { matchLabels: { app: web } }
      template:
        metadata: { labels: { app: web } }
        spec:
          initContainers: [{ name: migrate, image: "ghcr.io/acme/web:latest" }]
          containers: [{ name: web, image: "ghcr.io/acme/web:latest", ports: [{ name: http, containerPort: 8080 }] }]
ends: planned planned
rules: [image-container-left-behind]
shows: ['"migrate"', "ghcr.io/acme/web:latest", "migrate=IMAGE"]
---
kind: Deployment
spec:
  template:
    spec:
      initContainers: [{ name: migrate, image: "ghcr.io/acme/web:1" }]
