bare: true
inputs:
  command: rollback
  deployment: checkout
  manifest: k8s/checkout.yaml
