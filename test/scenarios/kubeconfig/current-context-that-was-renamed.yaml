scenario: a current context that the kubeconfig has not is told the one that it has
source: https://github.com/kubenav/kubenav/issues/736
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - preset: auto
  kubeconfig: |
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
    current-context: production-old
users: httproute/web
ends: rejected cluster-unreachable
shows: ["current context", "it has: prod"]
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
