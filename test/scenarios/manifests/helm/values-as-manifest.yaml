scenario: the values of a chart are refused with the command that makes a manifest of them
source: https://github.com/Azure/azure-dev/issues/3499
with:
  manifest: chart/values.yaml
  image: ghcr.io/acme/web:2
  deployment: web
files:
  chart/values.yaml: |
    replicaCount: 2
    image:
      repository: ghcr.io/acme/web
      tag: "1"
    service:
      port: 80
ends: rejected invalid-config
shows: ['helm template']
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
