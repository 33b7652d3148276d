scenario: an init container that keeps the old tag of the released repository is named with a manifest too
source: bitnami/charts (apache), helm template
with:
  manifest: web.yaml
  image: registry.example/web:2
files:
  web.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: web }
    spec:
      replicas: 2
      selector: { matchLabels: { app: web } }
      template:
        metadata: { labels: { app: web } }
        spec:
          initContainers: [{ name: prepare, image: "registry.example/web:1" }]
          containers:
            - name: web
              image: registry.example/web:1
              ports: [{ name: http, containerPort: 8080 }]
users: httproute/web
ends: promoted completed
shows: ['init container "prepare" keeps']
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
      initContainers: [{ name: prepare, image: "registry.example/web:1" }]
      containers:
        - name: web
          image: registry.example/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules: [{ backendRefs: [{ name: web, port: 80 }] }]
