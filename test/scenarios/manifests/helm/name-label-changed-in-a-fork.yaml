scenario: a manifest from a renamed chart is rejected, because it changes the immutable selector
source: https://github.com/Azure/k8s-deploy/issues/305
with:
  manifest: baked.yaml
  image: ghcr.io/acme/web:2
files:
  baked.yaml: |
    apiVersion: v1
    kind: Service
    metadata: { name: web-dev }
    spec:
      selector: { app.kubernetes.io/name: web-tmp, app.kubernetes.io/instance: web-dev }
      ports: [{ name: http, port: 80, targetPort: http }]
    ---
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: web-dev }
    spec:
      replicas: 2
      selector: { matchLabels: { app.kubernetes.io/name: web-tmp, app.kubernetes.io/instance: web-dev } }
      template:
        metadata: { labels: { app.kubernetes.io/name: web-tmp, app.kubernetes.io/instance: web-dev } }
        spec:
          containers: [{ name: web-dev, image: ghcr.io/acme/web:1, ports: [{ name: http, containerPort: 8080 }] }]
users: httproute/web
ends: rejected invalid-config
rules: [manifest-selector-changed, template-labels-changed]
shows: [web-tmp]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web-dev }
spec:
  replicas: 2
  selector: { matchLabels: { app.kubernetes.io/name: web, app.kubernetes.io/instance: web-dev } }
  template:
    metadata: { labels: { app.kubernetes.io/name: web, app.kubernetes.io/instance: web-dev } }
    spec:
      containers: [{ name: web-dev, image: ghcr.io/acme/web:1, ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web-dev }
spec:
  selector: { app.kubernetes.io/name: web, app.kubernetes.io/instance: web-dev }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec: { parentRefs: [{ name: web }], rules: [{ backendRefs: [{ name: web-dev, port: 80 }] }] }
