scenario: an init container that waits for the job that migrates, of another image
source: https://github.com/openfga/helm-charts/pull/99
with:
  image: ghcr.io/acme/web:2
  deployment: web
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
      serviceAccountName: web
      initContainers: [{ name: wait, image: "ghcr.io/groundnuty/k8s-wait-for:v2.0", args: [job, web-migrate-1] }]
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
---
apiVersion: batch/v1
kind: Job
metadata: { name: web-migrate-1 }
spec: { template: { spec: { restartPolicy: Never, containers: [{ name: migrate, image: "ghcr.io/acme/web:1", args: [migrate] }] } } }
