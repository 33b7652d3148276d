scenario: a variable without its dash, which would replace the one before it, is refused
source: https://github.com/kubernetes-retired/dashboard/issues/1603
with:
  manifest: k8s/web.yaml
  deployment: web
  metrics: |
    - preset: auto
users: httproute/web
files:
  k8s/web.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata:
      name: web
    spec:
      replicas: 2
      selector:
        matchLabels:
          app: web
      template:
        metadata:
          labels:
            app: web
        spec:
          containers:
            - name: web
              image: ghcr.io/acme/web:2
              ports:
                - name: http
                  containerPort: 8080
              env:
                - name: DB_HOST
                  value: db
                  name: DB_NAME
                  value: orders
ends: rejected invalid-config
shows:
  - twice
  - "`- `"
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
