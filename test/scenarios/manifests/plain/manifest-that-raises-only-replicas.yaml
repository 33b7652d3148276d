scenario: a manifest that changes only `replicas` ends as unchanged, and the field is reported as not applied
source: https://github.com/fluxcd/flagger/issues/1157
base: [deployment, service-numeric-target, httproute]
with:
  image: ""
  manifest: web.yaml
users: httproute/web
ends: unchanged already-running
rules: [manifest-unreleased-fields]
files:
  web.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: web }
    spec:
      replicas: 4
      selector: { matchLabels: { app: web } }
      template:
        metadata: { labels: { app: web } }
        spec:
          containers: [ { name: web, image: ghcr.io/acme/web:1, ports: [ { name: http, containerPort: 8080 } ] } ]
shows: [replicas]
