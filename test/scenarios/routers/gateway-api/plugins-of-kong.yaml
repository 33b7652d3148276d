scenario: an HTTPRoute of Kong, with plugins for the route and the Service
source: https://github.com/Kong/kubernetes-ingress-controller/pull/2402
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
      containers: [{ name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web, annotations: { konghq.com/plugins: key-auth, konghq.com/read-timeout: "30000" } }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web, annotations: { konghq.com/strip-path: "true", konghq.com/plugins: rate-limit } }
spec: { parentRefs: [{ name: web }], rules: [{ backendRefs: [{ name: web, port: 80 }] }] }
