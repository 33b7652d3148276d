inputs:
  manifest: k8s/checkout.yaml
workspace:
  k8s/checkout.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: checkout}
    spec:
      selector: {matchLabels: {app: checkout}}
      template:
        metadata: {labels: {app: checkout}}
        spec:
          containers:
            - {name: app, image: "registry.example/checkout:1"}
            - {name: proxy, image: "registry.example/proxy:1"}
