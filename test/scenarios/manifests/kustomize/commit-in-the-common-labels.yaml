scenario: a commit hash in Kustomize's `commonLabels` is rejected, because it changes the selector
source: https://github.com/kubeflow/community-distribution/issues/1131
base: [deployment, service, httproute]
with:
  image: ""
  manifest: web.yaml
files:
  web.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: web }
    spec:
      replicas: 2
      selector: { matchLabels: { app: web, commit: 9c0d3a5 } }
      template:
        metadata: { labels: { app: web, commit: 9c0d3a5 } }
        spec:
          containers:
            - { name: web, image: "ghcr.io/acme/web:2", ports: [{ name: http, containerPort: 8080 }] }
ends: rejected invalid-config
rules: [manifest-selector-changed, template-labels-changed]
---
kind: Deployment
spec:
  selector: { matchLabels: { commit: 4b4f1f1 } }
  template:
    metadata: { labels: { commit: 4b4f1f1 } }
