scenario: a health check that the gateway of GKE has for the Service alone holds for the new one too
source: https://github.com/artifact-keeper/artifact-keeper-iac/issues/125
with:
  image: ghcr.io/acme/web:2
  deployment: web
users: httproute/web
ends: promoted completed
shows: ['copying for the canary: HealthCheckPolicy shop/web-canary']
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
---
apiVersion: networking.gke.io/v1
kind: HealthCheckPolicy
metadata: { name: web }
spec: { default: { config: { type: HTTP, httpHealthCheck: { requestPath: /livez } } }, targetRef: { group: "", kind: Service, name: web } }
