scenario: a rendered chart with an empty `annotations` key is promoted, and is not described as a rollback
source: https://github.com/bitnami/charts/tree/main/bitnami/influxdb
base: [deployment, service, httproute]
with:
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
          annotations:
          labels: { app: web }
        spec:
          containers:
            - { name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }
ends: promoted completed
hides: [rollback to the previous version]
