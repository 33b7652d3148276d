scenario: a kubeconfig whose certificate was emptied when its check was switched off is read
source: https://github.com/janosmiko/lfk/issues/23
with:
  image: ghcr.io/acme/web:2
  deployment: web
  kubeconfig: |
    apiVersion: v1
    kind: Config
    clusters: [{ name: edge, cluster: { server: "{{server}}", certificate-authority-data: "", insecure-skip-tls-verify: true } }]
    users: [{ name: edge, user: { token: "{{token}}" } }]
    contexts: [{ name: edge, context: { cluster: edge, user: edge, namespace: shop } }]
    current-context: edge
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
