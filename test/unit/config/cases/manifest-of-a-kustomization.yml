inputs:
  manifest: k8s/kustomization.yaml
workspace:
  k8s/kustomization.yaml: |
    resources: [deployment.yaml]
    ---
    apiVersion: kustomize.config.k8s.io/v1beta1
    kind: Kustomization
    resources: [deployment.yaml]
