scenario: the page that shows a manifest, downloaded in its place, is called a page
source: https://github.com/cri-o/cri-o/issues/5285
with:
  manifest: k8s/web.yaml
  deployment: web
  metrics: |
    - preset: auto
  image: ghcr.io/acme/web:2
files:
  k8s/web.yaml: |
    <!DOCTYPE html>
    <html lang="en">
      <head>
        <meta charset="utf-8">
        <title>shop/web.yaml at main</title>
        <meta name="description" content="The shop: its manifests">
        <style>
          body { margin: 0; }
        </style>
      </head>
      <body><td>kind: Deployment</td></body>
    </html>
users: httproute/web
ends: rejected invalid-config
shows: ["HTML"]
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
          ports: [{ name: http, containerPort: 8080 }]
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
