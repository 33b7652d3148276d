scenario: the version that repairs a stable that never starts is refused with how to give it to all
source: https://github.com/fluxcd/flagger/issues/639
with:
  image: ghcr.io/acme/web:2
  deployment: web
ends: rejected stable-not-healthy
shows: ['kubectl -n shop set image deployment/web web=ghcr.io/acme/web:2']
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
      containers: [{ name: web, image: "ghcr.io/acme/web:1-crash", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules:
    - backendRefs: [{ name: web, port: 80 }]
