inputs:
  manifest: k8s/checkout.yaml
workspace:
  k8s/checkout.yaml: |
    apiVersion: v1
    kind: Service
    metadata: {name: checkout}
    ---
    apiVersion: apps/v1
    kind: StatefulSet
    metadata: {name: checkout}
    spec: {template: {}}
