scenario: a first release into an empty namespace is promoted
source: https://github.com/Azure/k8s-deploy/issues/40
with:
  manifest: manifests/front.yml
  image: ghcr.io/acme/polls:1
  deployment: polls
  weights: 50
files:
  manifests/front.yml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: polls }
    spec:
      replicas: 2
      selector: { matchLabels: { app: polls } }
      template:
        metadata: { labels: { app: polls } }
        spec: { containers: [{ name: polls, image: ghcr.io/acme/polls, ports: [{ containerPort: 80 }] }] }
ends: promoted completed
