scenario: with an empty secret and the kubeconfig of an earlier step, the log says which cluster was asked
source: https://github.com/werf/actions/issues/47
with:
  image: ghcr.io/acme/web:2
  deployment: web
  namespace: web-production
  kubeconfig: ""
files:
  stage.kubeconfig: |
    apiVersion: v1
    kind: Config
    clusters: [{ name: stage-cluster, cluster: { server: "{{server}}" } }]
    users: [{ name: ci, user: { token: "{{token}}" } }]
    contexts: [{ name: stage-cluster, context: { cluster: stage-cluster, user: ci } }]
    current-context: stage-cluster
env: { KUBECONFIG: "{{workspace}}/stage.kubeconfig" }
ends: rejected deployment-not-found
shows: ["stage-cluster"]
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
        - name: web
          image: "ghcr.io/acme/web:1"
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: 8080 }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules: [{ backendRefs: [{ name: web, port: 80 }] }]
