scenario: "a manifest release with `route: replicas` and `until: 20` pauses at 20%, so that a later job can promote it"
source: https://github.com/Azure/k8s-deploy/issues/240
base: [deployment]
with:
  deployment: ""
  manifest: manifests/deployment.yml
  image: acme.azurecr.io/web:3f2a9c1d7e5b4a6c8d0e1f2a3b4c5d6e7f809a1b
  strategy: canary
  route: replicas
  weights: 20
  until: 20
files:
  manifests/deployment.yml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: web }
    spec:
      replicas: 4
      selector: { matchLabels: { app: web } }
      template:
        metadata: { labels: { app: web } }
        spec:
          imagePullSecrets: [{ name: acr }]
          containers: [{ name: web, image: acme.azurecr.io/web, ports: [{ name: http, containerPort: 8080 }] }]
users: service/web
ends: paused paused
shows: [resume]
---
kind: Deployment
spec:
  replicas: 4
  template:
    spec:
      imagePullSecrets: [{ name: acr }]
      containers: [{ name: web, image: acme.azurecr.io/web:1, ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Secret
metadata: { name: acr }
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  selector: { app: web }
  ports: [{ name: http, port: 80, targetPort: 8080 }]
  type: LoadBalancer
