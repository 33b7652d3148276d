scenario: a release through an HTTPRoute is promoted when the Service has a BackendTLSPolicy
source: gateway-api.sigs.k8s.io, BackendTLSPolicy
base: [deployment]
users: httproute/web
ends: promoted completed
---
kind: Deployment
spec:
  template:
    spec:
      containers: [{ name: web, image: "ghcr.io/acme/web:1", ports: [{ name: https, containerPort: 8443 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 443, targetPort: https }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec: { parentRefs: [{ name: web }], rules: [{ backendRefs: [{ name: web, port: 443 }] }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: BackendTLSPolicy
metadata: { name: web }
spec: { targetRefs: [{ group: "", kind: Service, name: web }], validation: { hostname: web.shop.svc, caCertificateRefs: [{ group: "", kind: ConfigMap, name: internal-ca }] } }
