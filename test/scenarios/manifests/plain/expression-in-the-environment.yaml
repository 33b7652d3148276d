scenario: an unexpanded GitHub expression in an env value gets a warning
source: manifests that a workflow applies as they are
base: [deployment, service, httproute]
with:
  command: plan
  manifest: w.yml
files:
  w.yml: |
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
            - { name: web, image: "ghcr.io/acme/web:1", env: [{ name: DB_HOST, value: "${{ secrets.DB_HOST }}" }], ports: [{ name: http, containerPort: 8080 }] }
ends: planned planned
rules: [manifest-env-placeholder]
shows: [DB_HOST]
