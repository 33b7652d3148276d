scenario: a manifest whose image has no tag gets the one of the build
source: https://github.com/Azure/k8s-deploy/issues/30
with:
  manifest: deploy/deployment.yaml
  image: ghcr.io/acme/web:20200416-35db60a
  deployment: web
files:
  deploy/deployment.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata:
      name: web
    spec:
      selector:
        matchLabels:
          app: web
      replicas: 1
      template:
        metadata:
          labels:
            app: web
        spec:
          containers:
          - name: web
            image: ghcr.io/acme/web
            ports: [{ name: http, containerPort: 8080 }]
users: httproute/web
ends: promoted completed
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
      containers:
        - { name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }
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
