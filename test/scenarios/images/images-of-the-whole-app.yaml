scenario: of the images of a whole app, one that no container has is refused by its name
source: https://github.com/MicrosoftDocs/azure-devops-docs/issues/11955
with:
  image: |
    ghcr.io/acme/web:2
    ghcr.io/acme/billing:2
  deployment: web
ends: rejected invalid-config
shows: ["ghcr.io/acme/billing"]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers: [{ name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec: { parentRefs: [{ name: web }], rules: [{ backendRefs: [{ name: web, port: 80 }] }] }
