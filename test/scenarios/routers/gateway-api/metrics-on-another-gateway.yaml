scenario: a release through the public HTTPRoute is promoted when a second one exposes the metrics port internally
source: https://github.com/fluxcd/flagger/issues/274
base: [deployment, service, httproute]
with:
  route: httproute/web
users: httproute/web
ends: promoted completed
rules: [bypass-route]
---
kind: Deployment
spec:
  template:
    spec:
      containers: [{ name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }, { name: metrics, containerPort: 9090 }] }]
---
kind: Service
spec: { ports: [{ name: http, port: 80, targetPort: http }, { name: metrics, port: 9090, targetPort: metrics }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web-metrics }
spec: { parentRefs: [{ name: internal }], rules: [{ backendRefs: [{ name: web, port: 9090 }] }] }
