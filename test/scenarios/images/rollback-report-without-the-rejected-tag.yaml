scenario: a rollback report does not suggest the failed tag for Helm, a worker or an init container
source: a Helm release with a worker and a migration, whose new image crashes
base: [deployment]
with:
  image: ghcr.io/acme/web:2-crash
  ready-timeout: 20s
ends: rolled-back canary-not-ready
rules: [helm-managed, image-container-left-behind, image-worker-left-behind]
shows: [helm upgrade, set image deployment/worker, "migrate=IMAGE"]
hides: ["=2-crash", "=ghcr.io/acme/web:2-crash"]
---
kind: Deployment
metadata: { annotations: { meta.helm.sh/release-name: web } }
spec:
  template:
    spec:
      initContainers: [{ name: migrate, image: "ghcr.io/acme/web:1" }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: worker }
spec:
  selector: { matchLabels: { app: worker } }
  template:
    metadata: { labels: { app: worker } }
    spec:
      containers: [{ name: jobs, image: "ghcr.io/acme/web:1" }]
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
