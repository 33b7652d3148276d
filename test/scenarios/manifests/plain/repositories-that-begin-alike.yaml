scenario: two images whose names share a prefix each go to the right container of an untagged manifest
source: https://github.com/microsoft/azure-pipelines-tasks/issues/12064
base: [deployment, service, httproute]
with:
  image: |
    ghcr.io/acme/web:2
    ghcr.io/acme/web-assets:7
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
        metadata:
          labels: { app: web }
        spec:
          containers:
            - name: web
              image: ghcr.io/acme/web
              ports: [{ name: http, containerPort: 8080 }]
            - { name: assets, image: ghcr.io/acme/web-assets }
users: httproute/web
ends: promoted completed
shows: ["web:2", "web-assets:7"]
---
kind: Deployment
spec:
  template:
    spec:
      containers:
        - name: web
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
        - { name: assets, image: "ghcr.io/acme/web-assets:1" }
