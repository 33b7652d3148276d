scenario: a manifest whose variables nobody has filled in is refused with the program that does it
source: https://github.com/devth/helm-docker/pull/34
with:
  manifest: deployment.tpl.yaml
  image: ghcr.io/acme/web:2
  deployment: web
files:
  deployment.tpl.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: $CI_PROJECT_NAME }
    spec:
      replicas: 1
      selector: { matchLabels: { app: $CI_PROJECT_NAME } }
      template:
        metadata: { labels: { app: $CI_PROJECT_NAME } }
        spec: { containers: [{ name: web, image: $REGISTRY_IMAGE_COMMIT }] }
ends: rejected invalid-config
shows: ['envsubst']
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
      containers: [{ name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }]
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
