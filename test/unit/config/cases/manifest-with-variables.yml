inputs: { manifest: deployment.tpl.yaml }
workspace:
  deployment.tpl.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: $CI_PROJECT_NAME }
