scenario: "`container=image` lines for other Deployments are rejected, and the error names the missing containers"
source: https://github.com/steebchen/kubectl/issues/8
base: [deployment, service, httproute, auto-metrics]
with:
  image: |
    jobs=acme.azurecr.io/jobs:0.1.0-preview.3
    api=acme.azurecr.io/api:0.1.0-preview.14
    web=acme.azurecr.io/web:0.1.0-preview.32
users: httproute/web
ends: rejected invalid-config
rules: [image-container-missing, preset-auto-selected]
shows: [jobs, api]
---
kind: Deployment
spec:
  template:
    spec:
      containers:
        - name: web
          image: acme.azurecr.io/web:0.1.0-preview.31
          ports: [{ name: http, containerPort: 8080 }]
