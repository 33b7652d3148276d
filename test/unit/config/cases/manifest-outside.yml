inputs:
  manifest: ../checkout.yaml
