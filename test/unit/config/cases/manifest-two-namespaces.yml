inputs:
  manifest: k8s/checkout.yaml
workspace:
  k8s/checkout.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: checkout, namespace: shop}
    ---
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: checkout, namespace: shop-eu}
