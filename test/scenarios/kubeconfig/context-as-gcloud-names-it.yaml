scenario: a context as gcloud names it, where the login action named it after the cluster, is told the one that there is
source: https://github.com/google-github-actions/get-gke-credentials/issues/86
with:
  image: ghcr.io/acme/web:2
  deployment: web
  kubeconfig: ""
  context: gke_acme_europe-west1-b_prod
env:
  KUBECONFIG: "{{workspace}}/gha-kubeconfig-1a2b3c"
files:
  gha-kubeconfig-1a2b3c: |
    apiVersion: v1
    kind: Config
    clusters: [{ name: prod, cluster: { server: "{{server}}" } }]
    users: [{ name: prod, user: { token: "{{token}}" } }]
    contexts: [{ name: prod, context: { cluster: prod, user: prod } }]
    current-context: prod
ends: rejected cluster-unreachable
shows:
  - gke_acme_europe-west1-b_prod
  - "it has: prod"
  - Set `context`
hides:
  - reaches its API server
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
      containers: [{ name: web, image: ghcr.io/acme/web:1, ports: [{ name: http, containerPort: 8080 }] }]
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
