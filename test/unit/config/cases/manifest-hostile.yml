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
        metadata: {labels: {app: checkout, __proto__: {a: b}}}
        spec:
          __proto__: {polluted: true}
          containers:
            - {name: app, image: "registry.example/checkout:1", env: [{name: "::error::x\n::add-mask::y", value: 1}]}
