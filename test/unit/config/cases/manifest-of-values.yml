inputs:
  manifest: values.yaml
workspace:
  values.yaml: |
    replicaCount: 2
    image: { repository: ghcr.io/acme/web }
