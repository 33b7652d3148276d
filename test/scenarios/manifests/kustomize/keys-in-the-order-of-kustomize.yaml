scenario: a bad image is matched to its container in a manifest with keys sorted by Kustomize, and is rolled back
source: https://github.com/microsoft/azure-pipelines-tasks/issues/11517
base: [deployment, service, httproute, auto-metrics]
with:
  manifest: k8s/web.yaml
  image: ghcr.io/acme/web:2-bad50
files:
  k8s/web.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: web }
    spec:
      replicas: 2
      selector: { matchLabels: { app: web } }
      template:
        metadata: { labels: { app: web } }
        spec:
          containers:
          - image: ghcr.io/acme/web:latest
            name: web
            ports:
            - containerPort: 8080
              name: http
          - image: registry.example/proxy:7
            name: proxy
users: httproute/web
ends: rolled-back metric-failed
rules: [preset-auto-selected]
---
kind: Deployment
spec:
  template:
    spec:
      containers:
        - name: web
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
        - { name: proxy, image: "registry.example/proxy:7" }
