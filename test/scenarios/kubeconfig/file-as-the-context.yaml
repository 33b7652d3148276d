scenario: the path of a kubeconfig in place of a context is told the input for it
source: https://github.com/eldadru/ksniff/issues/150
with:
  image: ghcr.io/acme/web:2
  deployment: web
  context: "{{workspace}}/prod.yaml"
  kubeconfig: |
    apiVersion: v1
    kind: Config
    clusters: [{ name: stage, cluster: { server: "{{server}}" } }]
    users: [{ name: stage, user: { token: "{{token}}" } }]
    contexts: [{ name: stage, context: { cluster: stage, user: stage, namespace: shop } }]
    current-context: stage
users: httproute/web
files:
  prod.yaml: |
    apiVersion: v1
    kind: Config
    clusters: [{ name: prod, cluster: { server: "{{server}}" } }]
    users: [{ name: prod, user: { token: "{{token}}" } }]
    contexts: [{ name: prod, context: { cluster: prod, user: prod, namespace: shop } }]
    current-context: prod
ends: rejected cluster-unreachable
shows:
  - stage
  - kubeconfig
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
