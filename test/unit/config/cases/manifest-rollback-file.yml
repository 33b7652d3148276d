bare: true
inputs:
  command: rollback
  deployment: checkout
file: |
  manifest: k8s/checkout.yaml
