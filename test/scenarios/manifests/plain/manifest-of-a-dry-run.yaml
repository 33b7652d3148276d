scenario: the output of `kubectl create deployment --dry-run` is accepted as a manifest
source: https://github.com/jpetazzo/container.training/pull/684
base: [deployment, service, httproute]
with:
  image: ""
  manifest: web.yaml
files:
  web.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata:
      creationTimestamp: null
      labels:
        app: web
      name: web
    spec:
      replicas: 1
      selector:
        matchLabels:
          app: web
      strategy: {}
      template:
        metadata:
          creationTimestamp: null
          labels:
            app: web
        spec:
          containers:
          - image: ghcr.io/acme/web:2
            name: web
            ports:
            - containerPort: 8080
              name: http
            resources: {}
    status: {}
users: httproute/web
ends: promoted completed
rules: [manifest-unreleased-fields]
