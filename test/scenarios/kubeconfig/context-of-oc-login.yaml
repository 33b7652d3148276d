scenario: the context that oc-login leaves, with slashes and colons in its names, gives the namespace
source: redhat-actions/oc-login, README.md
with:
  image: registry.example/web:2
  deployment: web
  metrics: |
    - preset: auto
  route: replicas
users: service/web
ends: promoted completed
env:
  KUBECONFIG: '{{workspace}}/kubeconfig.yaml'
files:
  kubeconfig.yaml: |
    apiVersion: v1
    kind: Config
    clusters:
    - name: api-shop-example:6443
      cluster:
        server: '{{server}}'
        insecure-skip-tls-verify: true
    users:
    - name: system:serviceaccount:shop:ci/api-shop-example:6443
      user:
        token: '{{token}}'
    contexts:
    - name: shop/api-shop-example:6443/system:serviceaccount:shop:ci
      context:
        cluster: api-shop-example:6443
        user: system:serviceaccount:shop:ci/api-shop-example:6443
        namespace: shop
    current-context: shop/api-shop-example:6443/system:serviceaccount:shop:ci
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
        - {containerPort: 8080}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  selector: {app: web}
  ports:
  - {port: 80, targetPort: 8080}
