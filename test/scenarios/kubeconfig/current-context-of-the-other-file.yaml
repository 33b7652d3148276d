scenario: the current context of the first file in KUBECONFIG is found in the second
source: https://github.com/doitintl/kube-no-trouble/issues/123
with:
  image: ghcr.io/acme/web:2
  deployment: web
  kubeconfig: ""
users: httproute/web
files:
  stage.yaml: |
    apiVersion: v1
    kind: Config
    clusters: [{ name: stage, cluster: { server: "{{server}}" } }]
    users: [{ name: stage, user: { token: "token-of-stage" } }]
    contexts: [{ name: stage, context: { cluster: stage, user: stage, namespace: shop } }]
    current-context: prod
  prod.yaml: |
    apiVersion: v1
    kind: Config
    clusters: [{ name: prod, cluster: { server: "{{server}}" } }]
    users: [{ name: prod, user: { token: "{{token}}" } }]
    contexts: [{ name: prod, context: { cluster: prod, user: prod, namespace: shop } }]
    current-context: prod
env:
  KUBECONFIG: "{{workspace}}/stage.yaml:{{workspace}}/prod.yaml"
ends: promoted completed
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
