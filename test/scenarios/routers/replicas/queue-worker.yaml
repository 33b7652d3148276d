scenario: "a queue worker without a Service is promoted with `route: replicas`"
source: kubectl create deployment mailer --image=…
with:
  image: ghcr.io/acme/mailer:2
  deployment: mailer
  route: replicas
  weights: 25, 50
ends: promoted completed
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: mailer, labels: { app: mailer } }
spec:
  replicas: 3
  selector: { matchLabels: { app: mailer } }
  template:
    metadata: { labels: { app: mailer } }
    spec: { containers: [{ name: mailer, image: "ghcr.io/acme/mailer:1" }] }
