scenario: with `manifest` and `image`, an init container that keeps the old tag gets a warning
source: bitnami/charts (apache), helm template
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  deployment: ""
  manifest: web.yaml
files:
  web.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: web }
    spec:
      replicas: 2
      selector: { matchLabels: { app: web } }
      template:
        metadata: { labels: { app: web } }
        spec:
          initContainers: [{ name: prepare, image: "registry.example/web:1" }]
          containers:
            - name: web
              image: registry.example/web:1
              ports: [{ name: http, containerPort: 8080 }]
users: httproute/web
ends: promoted completed
rules: [image-container-left-behind]
shows: ['"prepare"']
---
kind: Deployment
spec:
  template:
    spec:
      initContainers: [{ name: prepare, image: "registry.example/web:1" }]
