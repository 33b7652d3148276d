bare: true
inputs:
  deployment: checkout
  namespace: shop
  manifest: k8s/checkout.yaml
  image: registry.example/checkout:2
workspace:
  k8s/checkout.yaml: |
    # Source: shop/templates/configmap.yaml
    apiVersion: v1
    kind: ConfigMap
    metadata: {name: checkout-config-7g2k}
    data: {LEVEL: info}
    ---
    # nothing was rendered here
    ---
    apiVersion: v1
    kind: Secret
    metadata: {name: checkout-keys, namespace: shop}
    stringData: {KEY: never-kept}
    ---
    apiVersion: apps/v1
    kind: Deployment
    metadata:
      name: checkout
    spec:
      replicas: 4
      selector: {matchLabels: {app: checkout}}
      template:
        metadata: {labels: {app: checkout}}
        spec:
          containers:
            - name: app
              image: IMAGE
              env:
                - {name: LEVEL, value: "1.10"}
          volumes:
            - name: config
              configMap: {name: checkout-config-7g2k, defaultMode: 0644}
    ---
    apiVersion: v1
    kind: List
    items:
      - apiVersion: apps/v1
        kind: Deployment
        metadata: {name: worker}
        spec: {}
      - apiVersion: apps/v1
        kind: Deployment
        metadata: {name: checkout, namespace: other}
        spec: {}
