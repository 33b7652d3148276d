scenario: a server, a token and a certificate as inputs are told the kubeconfig that holds them
source: https://github.com/danielgormly/drone-plugin-kube/issues/10
with:
  image: ghcr.io/acme/web:2
  deployment: web
  server: "{{server}}"
  token: sandbox-reader-52be07a1
  ca: "LS0tLS1CRUdJTg=="
ends: rejected invalid-config
shows: ["kubeconfig"]
hides: ["known:", "sandbox-reader-52be07a1"]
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
