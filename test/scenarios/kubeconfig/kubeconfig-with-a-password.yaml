scenario: a kubeconfig with a name and a password, which clusters no longer take, is told the token that it needs
source: https://github.com/kubernetes/kubernetes/pull/4517
with:
  image: ghcr.io/acme/web:2
  deployment: web
  command: plan
  kubeconfig: |
    apiVersion: v1
    kind: Config
    clusters:
    - name: prod
      cluster:
        server: "{{server}}"
    users:
    - name: ci
      user:
        username: admin
        password: sandbox-reader-52be07a1
    contexts: [{ name: prod, context: { cluster: prod, user: ci } }]
    current-context: prod
ends: rejected cluster-unreachable
shows: ["password", "token"]
hides: ["sandbox-reader-52be07a1"]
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
      containers: [{ name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }]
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
