scenario: a manifest from a second checkout, with the run id set as its tag by sed, is promoted
source: Codify-2025/gateway, .github/workflows/deploy-k8s.yml
base: [deployment, service, httproute]
with:
  image: ""
  manifest: ./deploy/gateway/deployment.yaml
files:
  deploy/gateway/deployment.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: web}
    spec:
      replicas: 2
      selector:
        matchLabels: {app: web}
      template:
        metadata:
          labels: {app: web}
        spec:
          containers:
          - name: web
            image: acme/web:17420598114
            ports:
            - {name: http, containerPort: 8080}
ends: promoted completed
shows: ["acme/web:17420598114"]
---
kind: Deployment
spec:
  template:
    spec:
      containers:
      - name: web
        image: acme/web:17420011873
        ports:
        - {name: http, containerPort: 8080}
