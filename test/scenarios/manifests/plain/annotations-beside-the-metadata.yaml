scenario: a manifest whose annotations stand beside the metadata of the pods is refused with where they belong
source: https://github.com/helm/helm/issues/4233
with:
  deployment: web
  manifest: web.yaml
files:
  web.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: web }
    spec:
      replicas: 2
      selector: { matchLabels: { app: web } }
      template:
        metadata:
          labels: { app: web }
        annotations: { checksum/config: 5d41402a }
        spec:
          containers:
            - name: web
              image: ghcr.io/acme/web:2
              ports: [{ name: http, containerPort: 8080 }]
users: httproute/web
ends: rejected invalid-config
shows: [annotations, metadata]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata:
      labels: { app: web }
    spec:
      containers:
        - name: web
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  selector: { app: web }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules:
    - backendRefs: [{ name: web, port: 80 }]
