scenario: a kubeconfig that names files of a laptop is refused with how to put them in
source: https://github.com/kubernetes/minikube/issues/8995
with:
  image: ghcr.io/acme/web:2
  deployment: web
  kubeconfig: |
    apiVersion: v1
    kind: Config
    current-context: minikube
    contexts: [{ name: minikube, context: { cluster: minikube, user: minikube } }]
    clusters: [{ name: minikube, cluster: { server: "https://127.0.0.1:9", certificate-authority: /Users/me/.minikube/ca.crt } }]
    users: [{ name: minikube, user: { client-certificate: /Users/me/.minikube/client.crt, client-key: /Users/me/.minikube/client.key } }]
ends: rejected cluster-unreachable
shows: ['--flatten']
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
