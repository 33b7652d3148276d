scenario: a manifest with a new image and a changed ConfigMap is promoted, and the ConfigMap is reported as not applied
source: https://github.com/Azure/k8s-deploy/issues/55
with:
  image: ghcr.io/acme/web:2
  manifest: all.yaml
users: httproute/web
ends: promoted completed
rules: [manifest-stale-config]
files:
  all.yaml: |
    apiVersion: v1
    kind: ConfigMap
    metadata: { name: web-vars }
    data: { MODE: b }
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
            - name: web
              image: ghcr.io/acme/web
              ports: [ { name: http, containerPort: 8080 } ]
              envFrom: [ { configMapRef: { name: web-vars } } ]
    ---
    apiVersion: v1
    kind: Service
    metadata: { name: web }
    spec: { selector: { app: web }, ports: [ { name: http, port: 80, targetPort: 8080 } ] }
shows: [web-vars]
---
apiVersion: v1
kind: ConfigMap
metadata: { name: web-vars }
data: { MODE: a }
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
        - name: web
          image: ghcr.io/acme/web:1
          ports: [ { name: http, containerPort: 8080 } ]
          envFrom: [ { configMapRef: { name: web-vars } } ]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [ { name: http, port: 80, targetPort: 8080 } ] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec: { parentRefs: [ { name: web } ], rules: [ { backendRefs: [ { name: web, port: 80 } ] } ] }
