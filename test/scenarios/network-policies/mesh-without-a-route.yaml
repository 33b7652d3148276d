scenario: an app in a mesh with a policy for its pods, by the number of pods
source: istio.io, AuthorizationPolicy for a workload
with:
  image: ghcr.io/acme/web:2
  deployment: web
  route: replicas
users: service/web
ends: promoted completed
hides: ['copying for the canary']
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
apiVersion: security.istio.io/v1
kind: AuthorizationPolicy
metadata: { name: web }
spec: { selector: { matchLabels: { app: web } }, action: ALLOW, rules: [{ from: [{ source: { namespaces: [shop] } }] }] }
