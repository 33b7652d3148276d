scenario: an app with a headless Service for peer discovery and a NetworkPolicy for peer traffic is promoted
source: https://github.com/fluxcd/flagger/issues/1312
base: [deployment, service]
users: httproute/web
ends: promoted completed
rules: [bypass-service]
---
kind: Deployment
spec:
  template:
    spec:
      containers: [{ name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }, { name: cluster, containerPort: 5701 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web-cluster }
spec: { clusterIP: None, publishNotReadyAddresses: true, selector: { app: web }, ports: [{ name: http, port: 5701, targetPort: cluster }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec: { parentRefs: [{ name: web }], rules: [{ backendRefs: [{ name: web, port: 80 }] }] }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: web }
spec: { podSelector: { matchLabels: { app: web } }, policyTypes: [Ingress], ingress: [{ from: [{ podSelector: { matchLabels: { app: web } } }], ports: [{ port: 5701 }] }, { ports: [{ port: 8080 }] }] }
