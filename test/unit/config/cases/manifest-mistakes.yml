bare: true
inputs:
  deployment: checkout
  weights: 50, 20
  image: |
    prxy=registry.example/proxy:2
  manifest: k8s/checkout.yaml
workspace:
  k8s/checkout.yaml: |
    apiVersion: extensions/v1beta1
    kind: Deployment
    metadata:
      name: checkout
    spec:
      selector:
        matchLabels:
          app: checkout
          tier: web
      template:
        metadata:
          labels: {app: Checkout, version: 2}
        spec:
          initContainers:
            - name: migrate
              image: ${IMAGE}
          containers:
            - name: app
              image: registry.example/checkout:IMAGE_TAG
              env:
                - name: PORT
                  value: 8080
                - name: DEBUG
                  value: yes
            - name: proxy
              image: registry.example/Proxy:1
            - name: agent
