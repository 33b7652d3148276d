scenario: a kubeconfig whose line ends are a backslash and an n is read
source: https://github.com/actions/actions-runner-controller/issues/2035
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - preset: auto
  kubeconfig: "apiVersion: v1\\nkind: Config\\nclusters:\\n  - name: prod\\n    cluster: { server: \"{{server}}\", insecure-skip-tls-verify: true }\\nusers:\\n  - name: ci\\n    user: { token: \"{{token}}\" }\\ncontexts:\\n  - name: prod\\n    context: { cluster: prod, user: ci, namespace: shop }\\ncurrent-context: prod\\n"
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
