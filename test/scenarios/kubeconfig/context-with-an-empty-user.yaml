scenario: a context that was made without a user is told so
source: https://github.com/kubernetes/website/issues/15715
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - preset: auto
  context: live
  kubeconfig: |
    apiVersion: v1
    kind: Config
    clusters:
      - name: prod
        cluster:
          server: "{{server}}"
          insecure-skip-tls-verify: true
    users:
      - { name: deployer, user: { token: "{{token}}" } }
    contexts:
      - { name: prod, context: { cluster: prod, user: deployer } }
      - { name: live, context: { cluster: prod, user: "", namespace: shop } }
    current-context: prod
users: httproute/web
ends: rejected forbidden
shows: ["live", "no user"]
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
