scenario: where two files in KUBECONFIG call their user alike, the refusal says whose token was taken
source: https://github.com/kubernetes/kubectl/issues/795
with:
  image: ghcr.io/acme/web:2
  deployment: web
  kubeconfig: ""
  context: prod
users: httproute/web
files:
  stage.yaml: |
    apiVersion: v1
    kind: Config
    clusters: [{ name: stage, cluster: { server: "{{server}}" } }]
    users: [{ name: admin, user: { token: "token-of-stage" } }]
    contexts: [{ name: stage, context: { cluster: stage, user: admin, namespace: shop } }]
    current-context: stage
  prod.yaml: |
    apiVersion: v1
    kind: Config
    clusters: [{ name: prod, cluster: { server: "{{server}}" } }]
    users: [{ name: admin, user: { token: "{{token}}" } }]
    contexts: [{ name: prod, context: { cluster: prod, user: admin, namespace: shop } }]
    current-context: prod
env:
  KUBECONFIG: "{{workspace}}/stage.yaml:{{workspace}}/prod.yaml"
ends: rejected cluster-unreachable
shows:
  - has the user "admin" twice, and the first counts
hides:
  - token-of-stage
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
