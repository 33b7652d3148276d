scenario: a kubeconfig of Rancher, with its proxy and each node as contexts of their own
source: https://github.com/rancher/rancher/issues/19342
with:
  image: ghcr.io/acme/web:2
  deployment: web
  namespace: shop
  kubeconfig: |
    apiVersion: v1
    kind: Config
    clusters:
    - name: "prod"
      cluster:
        server: "{{server}}"
        insecure-skip-tls-verify: true
    - name: "prod-node-1"
      cluster:
        server: "https://192.0.2.11:6443"
        certificate-authority-data: "LS0tLS1CRUdJTg=="

    users:
    - name: "prod"
      user:
        token: "{{token}}"


    contexts:
    - name: "prod"
      context:
        user: "prod"
        cluster: "prod"
    - name: "prod-node-1"
      context:
        user: "prod"
        cluster: "prod-node-1"

    current-context: "prod"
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
        - { name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }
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
