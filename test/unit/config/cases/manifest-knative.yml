inputs:
  manifest: k8s/checkout.yaml
workspace:
  k8s/checkout.yaml: |
    apiVersion: serving.knative.dev/v1
    kind: Service
    metadata: {name: checkout}
    spec: {template: {spec: {containers: [{image: 'ghcr.io/acme/checkout:1'}]}}}
