scenario: a kustomization is refused with the command that makes a manifest of it
source: https://github.com/microsoft/azure-pipelines-tasks/issues/13173
with:
  manifest: k8s/kustomization.yaml
  image: ghcr.io/acme/web:2
  deployment: web
files:
  k8s/kustomization.yaml: |
    resources:
    - deployment.yaml
    - service.yaml
    images:
    - name: web
      newName: ghcr.io/acme/web
      newTag: "2"
ends: rejected invalid-config
shows: ['kustomize build']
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
