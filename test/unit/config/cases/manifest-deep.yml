inputs:
  manifest: k8s/checkout.yaml
workspace:
  k8s/checkout.yaml: |
    apiVersion: v1
    kind: ConfigMap
    metadata: &a {name: x, b: *a}
