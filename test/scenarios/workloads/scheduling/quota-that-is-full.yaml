scenario: a quota that has no room for a second version is refused with what needs less
source: https://github.com/kubernetes/kubernetes/issues/89209
with:
  image: ghcr.io/acme/web:2
  deployment: web
ends: rejected policy-mismatch
shows: ['ResourceQuota', 'promote-at: last-step']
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
---
apiVersion: v1
kind: ResourceQuota
metadata: { name: team }
spec: { hard: { pods: "3" } }
status: { hard: { pods: "3" }, used: { pods: "2" } }
