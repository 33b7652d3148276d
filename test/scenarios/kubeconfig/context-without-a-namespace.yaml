scenario: a kubeconfig of EKS names no namespace, and what is missing is told
source: https://docs.aws.amazon.com/cli/latest/reference/eks/update-kubeconfig.html
with:
  image: ghcr.io/acme/web:2
  deployment: web
  namespace: ''
  kubeconfig: |
    apiVersion: v1
    kind: Config
    clusters: [{ name: eks, cluster: { server: "{{server}}" } }]
    contexts: [{ name: eks, context: { cluster: eks, user: eks } }]
    current-context: eks
    users: [{ name: eks, user: { token: "{{token}}" } }]
ends: rejected deployment-not-found
shows: ["where the kubeconfig names none"]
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
