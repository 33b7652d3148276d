scenario: a kubeconfig that is still a value in the JSON of a secret store is refused as none
source: https://github.com/mumoshu/aws-secret-operator/issues/29
with:
  image: ghcr.io/acme/web:2
  deployment: web
  kubeconfig: '{"kubeconfig":"apiVersion: v1\nkind: Config\nclusters: [{ name: prod, cluster: { server: \"{{server}}\" } }]\nusers: [{ name: prod, user: { token: \"{{token}}\" } }]\ncontexts: [{ name: prod, context: { cluster: prod, user: prod, namespace: shop } }]\ncurrent-context: prod\n"}'
users: httproute/web
ends: rejected cluster-unreachable
shows:
  - is not a kubeconfig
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
