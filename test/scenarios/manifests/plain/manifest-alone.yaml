scenario: a manifest with one Deployment does not need the input `deployment`
source: kubectl apply -f
base: [deployment, service, httproute]
with:
  deployment: ""
  command: plan
  manifest: ./k8s/deployment.yaml
files:
  k8s/deployment.yaml: |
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
            - { name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }
ends: planned planned
