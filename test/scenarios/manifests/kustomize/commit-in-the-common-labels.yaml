scenario: a commit in the commonLabels of Kustomize changes the selector, and is refused with the cause
source: https://github.com/kubeflow/community-distribution/issues/1131
with:
  manifest: web.yaml
  deployment: web
files:
  web.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: web }
    spec:
      replicas: 2
      selector: { matchLabels: { app: web, commit: 9c0d3a5 } }
      template:
        metadata: { labels: { app: web, commit: 9c0d3a5 } }
        spec:
          containers:
            - { name: web, image: "ghcr.io/acme/web:2", ports: [{ name: http, containerPort: 8080 }] }
ends: rejected invalid-config
shows: ['can never be changed']
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web, commit: 4b4f1f1 } }
  template:
    metadata: { labels: { app: web, commit: 4b4f1f1 } }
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
