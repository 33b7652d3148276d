scenario: a kubeconfig of the repository whose user has no credentials is told the token that it lacks
source: https://github.com/zlab-jp/kubernetes-resource/pull/46
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - preset: auto
  kubeconfig: "{{workspace}}/deploy/kubeconfig.yaml"
files:
  deploy/kubeconfig.yaml: |
    apiVersion: v1
    kind: Config
    clusters:
      - name: prod
        cluster: { server: "{{server}}", insecure-skip-tls-verify: true }
    users:
      - name: ci
        user: {}
    contexts:
      - name: prod
        context: { cluster: prod, user: ci, namespace: shop }
    current-context: prod
users: httproute/web
ends: rejected forbidden
shows: ["token"]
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
