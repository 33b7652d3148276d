scenario: the current context of the second file counts where the first has an empty one
source: https://github.com/kubernetes-client/python/pull/2187
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - preset: auto
  kubeconfig: ""
files:
  base.yaml: |
    apiVersion: v1
    kind: Config
    clusters: null
    contexts: null
    users: null
    current-context: ""
    preferences: {}
  prod.yaml: |
    apiVersion: v1
    kind: Config
    clusters:
      - name: prod
        cluster: { server: "{{server}}", insecure-skip-tls-verify: true }
    users:
      - name: ci
        user: { token: "{{token}}" }
    contexts:
      - name: prod
        context: { cluster: prod, user: ci, namespace: shop }
    current-context: prod
env:
  KUBECONFIG: "{{workspace}}/base.yaml:{{workspace}}/prod.yaml"
users: httproute/web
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
        - name: web
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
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
