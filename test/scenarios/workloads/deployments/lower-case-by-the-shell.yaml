scenario: a repository that the shell was to put in lower case is refused as a variable, and not split at its commas
source: https://github.com/ASFHyP3/hyp3-autorift/pull/60
with:
  image: ghcr.io/${GITHUB_REPOSITORY,,}:0.4.2
  deployment: web
users: httproute/web
ends: rejected invalid-config
shows:
  - shell
  - lower
hides:
  - the image is empty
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
