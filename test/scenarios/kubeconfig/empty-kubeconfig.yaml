scenario: a kubeconfig without a cluster, as kubectl prints it where none is set up
source: https://github.com/element-hq/ess-helm/issues/1041
with:
  image: ghcr.io/acme/web:2
  deployment: web
  kubeconfig: |
    apiVersion: v1
    clusters: null
    contexts: null
    current-context: ""
    kind: Config
    users: null
ends: rejected cluster-unreachable
shows: ['names no clusters']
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
