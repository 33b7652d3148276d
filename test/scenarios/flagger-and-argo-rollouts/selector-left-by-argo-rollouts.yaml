scenario: a Service that still selects by a label of Argo Rollouts is named with that label
source: https://github.com/argoproj/argo-rollouts/issues/4541
with:
  image: ghcr.io/acme/web:2
  deployment: web
ends: rejected service-not-found
shows: ['Service web', 'rollouts-pod-template-hash']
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
spec: { selector: { app: web, rollouts-pod-template-hash: 7d9f6c8b54 }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules:
    - backendRefs: [{ name: web, port: 80 }]
