scenario: an untagged image in the manifest gets the tag from `image`
source: https://github.com/Azure/k8s-deploy/issues/30
base: [deployment, service, httproute]
with:
  manifest: deploy/deployment.yaml
  image: ghcr.io/acme/web:20200416-35db60a
files:
  deploy/deployment.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata:
      name: web
    spec:
      selector:
        matchLabels:
          app: web
      replicas: 1
      template:
        metadata:
          labels:
            app: web
        spec:
          containers:
          - name: web
            image: ghcr.io/acme/web
            ports: [{ name: http, containerPort: 8080 }]
users: httproute/web
ends: promoted completed
rules: [manifest-unreleased-fields]
