scenario: a health check that the gateway of Azure has for the Service holds for the new one too
source: https://learn.microsoft.com/azure/application-gateway/for-containers/custom-health-probe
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
apiVersion: alb.networking.azure.io/v1
kind: HealthCheckPolicy
metadata: { name: web }
spec: { default: { http: { path: /livez } }, targetRef: { group: "", kind: Service, name: web } }
