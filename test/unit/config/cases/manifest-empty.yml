inputs:
  manifest: k8s/checkout.yaml
workspace:
  k8s/checkout.yaml: "# nothing"
