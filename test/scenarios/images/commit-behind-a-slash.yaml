scenario: an image whose commit stands behind a slash is released, and its missing tag is warned of
source: https://github.com/google-github-actions/example-workflows/pull/5
with:
  image: europe-docker.pkg.dev/acme/apps/web/9fceb02d0ae598e95dc970b74767f19372d61af8
  deployment: web
users: httproute/web
ends: promoted completed
shows:
  - a tag of its own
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
        - { name: web, image: "europe-docker.pkg.dev/acme/apps/web/e83c5163316f89bfbde7d9ab23ca2e25604af290", ports: [{ name: http, containerPort: 8080 }] }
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
