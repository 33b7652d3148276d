scenario: two files of a kubeconfig, each on its line, are merged
source: https://github.com/kubernetes/kubernetes/issues/17658
with:
  image: ghcr.io/acme/web:2
  deployment: web
  command: plan
  kubeconfig: |
    {{workspace}}/cluster.yaml
    {{workspace}}/user.yaml
files:
  cluster.yaml: |
    apiVersion: v1
    kind: Config
    clusters: [{ name: prod, cluster: { server: "{{server}}" } }]
    contexts: [{ name: prod, context: { cluster: prod, user: ci } }]
    current-context: prod
  user.yaml: |
    apiVersion: v1
    kind: Config
    users: [{ name: ci, user: { token: "{{token}}" } }]
ends: planned planned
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
