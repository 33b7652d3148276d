inputs:
  manifest: k8s/checkout.yaml
workspace:
  k8s/checkout.yaml: |
    - just
    - a list
    ---
    kind: Deployment
    apiVersion: apps/v1
    metadata: {}
