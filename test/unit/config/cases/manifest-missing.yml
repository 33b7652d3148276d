inputs:
  manifest: k8s/checkout.yaml
