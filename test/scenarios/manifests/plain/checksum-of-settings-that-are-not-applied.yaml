scenario: a manifest that changes only a ConfigMap and its checksum gets a warning that the pods read the old content
source: gimlet-io/onechart, helm template with another value in vars
with:
  manifest: web.yaml
files:
  web.yaml: |
    apiVersion: v1
    kind: ConfigMap
    metadata: { name: web }
    data: { MODE: new }
    ---
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: web }
    spec:
      replicas: 2
      selector: { matchLabels: { app: web } }
      template:
        metadata: { labels: { app: web }, annotations: { checksum/config: bbb } }
        spec:
          containers:
            - name: web
              image: registry.example/web:1
              ports: [{ name: http, containerPort: 8080 }]
              envFrom: [{ configMapRef: { name: web } }]
users: httproute/web
ends: promoted completed
rules: [manifest-stale-config]
shows: [ConfigMap web]
---
apiVersion: v1
kind: ConfigMap
metadata: { name: web }
data: { MODE: old }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web }, annotations: { checksum/config: aaa } }
    spec:
      containers:
        - name: web
          image: registry.example/web:1
          ports: [{ name: http, containerPort: 8080 }]
          envFrom: [{ configMapRef: { name: web } }]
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
