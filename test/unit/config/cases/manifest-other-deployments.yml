inputs:
  manifest: k8s/checkout.yaml
workspace:
  k8s/checkout.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: frontend}
