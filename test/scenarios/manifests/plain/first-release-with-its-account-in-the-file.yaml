scenario: a first release whose ServiceAccount exists only in the manifest is rejected, with a hint to apply it
source: helm create, default values
with:
  manifest: web.yaml
files:
  web.yaml: |
    apiVersion: v1
    kind: ServiceAccount
    metadata: { name: web }
    ---
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: web }
    spec:
      replicas: 2
      selector: { matchLabels: { app: web } }
      template:
        metadata: { labels: { app: web } }
        spec:
          serviceAccountName: web
          containers:
            - name: web
              image: registry.example/web:1
              ports: [{ name: http, containerPort: 8080 }]
ends: rejected refused-by-cluster
rules: [api-rejected, manifest-uncompared-objects]
shows: [web.yaml, line 1]
hides: [Fix what the API server rejected]
