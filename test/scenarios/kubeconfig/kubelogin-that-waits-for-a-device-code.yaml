scenario: a kubeconfig of AKS that was not converted, on a runner without kubelogin, is told the action that brings it
source: https://github.com/Azure/k8s-deploy/issues/282
with:
  image: registry.example/web:2
  deployment: web
  namespace: shop
  kubeconfig: |
    apiVersion: v1
    kind: Config
    clusters:
    - name: aks-dev
      cluster:
        server: '{{server}}'
        insecure-skip-tls-verify: true
    contexts:
    - name: aks-dev
      context:
        cluster: aks-dev
        user: clusterUser_dev_aks-dev
    current-context: aks-dev
    users:
    - name: clusterUser_dev_aks-dev
      user:
        exec:
          apiVersion: client.authentication.k8s.io/v1beta1
          command: kubelogin
          args:
          - get-token
          - --environment
          - AzurePublicCloud
          - --server-id
          - example
          - --login
          - devicecode
          env: null
          provideClusterInfo: false
ends: rejected cluster-unreachable
shows:
- use-kubelogin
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
