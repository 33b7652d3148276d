scenario: the tag in `image` replaces the tag in the manifest
source: https://github.com/Azure/k8s-deploy/issues/176
base: [deployment, service-numeric-target]
with:
  deployment: ""
  manifest: ./deployment.yml
  image: acme.azurecr.io/web:9b1de07
  route: replicas
  weights: 25, 50
files:
  deployment.yml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: web }
    spec:
      replicas: 3
      selector: { matchLabels: { app: web } }
      template:
        metadata: { labels: { app: web } }
        spec:
          containers:
            - name: web
              image: "acme.azurecr.io/web:v1"
              ports: [{ name: http, containerPort: 8080 }]
users: service/web
ends: promoted completed
shows: ["web:9b1de07"]
---
kind: Deployment
spec:
  replicas: 3
  template:
    spec:
      containers:
        - name: web
          image: "acme.azurecr.io/web:51c0a2e"
          ports: [{ name: http, containerPort: 8080 }]
