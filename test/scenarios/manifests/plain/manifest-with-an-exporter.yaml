scenario: an image goes to the manifest's container with the same repository, not to its exporter sidecar
source: https://github.com/bitnami/charts/tree/main/bitnami/matomo
base: [deployment, service, httproute]
with:
  command: plan
  image: |
    ghcr.io/acme/web:2
    docker.io/acme/web:2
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
          containers:
            - { name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }
            - { name: exporter, image: "ghcr.io/acme/web-exporter:1" }
ends: planned planned
shows: ["1 → 2 ·"]
---
kind: Deployment
spec:
  template:
    spec:
      containers:
        - { name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }
        - { name: exporter, image: "ghcr.io/acme/web-exporter:1" }
