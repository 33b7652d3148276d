scenario: a kubeconfig that doctl saved with a token, in the workspace, with the context that older guides choose
source: https://github.com/do-community/example-doctl-action/pull/1
with:
  image: registry.example/web:2
  deployment: web
  namespace: shop
  kubeconfig: '{{workspace}}/.kubeconfig'
  context: do-nyc1-shop
files:
  .kubeconfig: |
    apiVersion: v1
    kind: Config
    clusters:
    - name: do-nyc1-shop
      cluster:
        server: '{{server}}'
        insecure-skip-tls-verify: true
    contexts:
    - name: do-nyc1-shop
      context:
        cluster: do-nyc1-shop
        user: do-nyc1-shop-admin
    current-context: do-nyc1-shop
    users:
    - name: do-nyc1-shop-admin
      user:
        token: '{{token}}'
ends: promoted completed
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
    spec:
      containers:
      - name: web
        image: registry.example/web:1
        ports:
        - {name: http, containerPort: 8080}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  selector: {app: web}
  ports:
  - {name: http, port: 80, targetPort: http}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: web}
spec:
  parentRefs:
  - {name: web}
  rules:
  - backendRefs:
    - {name: web, port: 80}
