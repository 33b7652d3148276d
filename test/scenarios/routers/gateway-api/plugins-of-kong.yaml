scenario: a release through a Kong HTTPRoute with plugins on the route and the Service is promoted
source: https://github.com/Kong/kubernetes-ingress-controller/pull/2402
base: [deployment]
users: httproute/web
ends: promoted completed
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
