scenario: a first release into a missing namespace is rejected, and the error suggests `create namespace`
source: https://github.com/qazz92/kubectl/issues/1
with:
  manifest: deployment.yaml
  namespace: review-17
  route: replicas
files:
  deployment.yaml: |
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
            - name: web
              image: "ghcr.io/acme/web:2"
              ports: [{ name: http, containerPort: 8080 }]
ends: rejected deployment-not-found
rules: [namespace-missing]
shows: [create namespace review-17]
