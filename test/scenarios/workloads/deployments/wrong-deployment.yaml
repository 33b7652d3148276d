scenario: a typo in the name of the Deployment names the one that is near
source: https://kubernetes.io/docs/reference/kubectl/quick-reference/
with:
  image: registry.example/web:2
  deployment: wbe
ends: rejected deployment-not-found
shows:
  - "nothing was touched: Deployment shop/wbe does not exist"
  - 'Deployment shop/wbe does not exist → Did you mean "web"?'
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 1
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers: [{ name: web, image: "registry.example/web:1", ports: [{ name: http, containerPort: 8080 }] }]
