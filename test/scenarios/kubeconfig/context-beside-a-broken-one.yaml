scenario: the context that is named is taken, although the current one has lost its user
source: https://github.com/Azure/k8s-set-context/issues/10
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - preset: auto
  context: prod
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
      - name: laptop
        context: { cluster: gone, user: gone }
    current-context: laptop
    preferences: {}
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
    metadata:
      labels: { app: web }
    spec:
      containers:
        - name: web
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  selector: { app: web }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules:
    - backendRefs: [{ name: web, port: 80 }]
