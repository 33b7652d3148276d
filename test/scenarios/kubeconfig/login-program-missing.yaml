scenario: a kubeconfig that calls a program which the runner has not says which
source: https://github.com/kodermax/kubectl-aws-eks/issues/17
with:
  image: ghcr.io/acme/web:2
  deployment: web
  kubeconfig: |
    apiVersion: v1
    kind: Config
    current-context: eks
    contexts: [{ name: eks, context: { cluster: eks, user: eks } }]
    clusters: [{ name: eks, cluster: { server: "https://127.0.0.1:9" } }]
    users: [{ name: eks, user: { exec: { apiVersion: client.authentication.k8s.io/v1alpha1, command: aws-iam-authenticator, args: [token, -i, shop] } } }]
ends: rejected cluster-unreachable
shows: ['aws-iam-authenticator']
hides: [can this runner reach it, an address of the machine]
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
