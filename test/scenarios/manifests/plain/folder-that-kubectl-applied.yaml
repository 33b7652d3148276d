scenario: a directory as `manifest` is rejected
source: AdebayoEmmanuel/inventory-service, .github/workflows/deploy-k8s.yml
with:
  deployment: stock
  manifest: k8s/
  route: replicas
  kubeconfig: ''
env:
  HOME: '{{workspace}}/home'
  KUBECONFIG: ''
files:
  home/.kube/config: |
    apiVersion: v1
    kind: Config
    clusters:
    - name: c
      cluster: {server: '{{server}}'}
    users:
    - name: u
      user: {token: '{{token}}'}
    contexts:
    - name: prod
      context: {cluster: c, user: u}
    current-context: prod
  k8s/deployment.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: stock}
    spec:
      replicas: 2
      selector:
        matchLabels: {app: stock}
      template:
        metadata:
          labels: {app: stock}
        spec:
          containers:
          - name: stock
            image: acme/stock:4f2a9c1d7b3e5a60918273645546372819a0b1c2
            ports:
            - {name: http, containerPort: 8080}
            readinessProbe:
              httpGet: {path: /ready, port: 8080}
              initialDelaySeconds: 5
  k8s/service.yaml: |
    apiVersion: v1
    kind: Service
    metadata:
      name: stock
      labels: {app: stock}
    spec:
      type: LoadBalancer
      selector: {app: stock}
      ports:
      - {name: http, port: 80, targetPort: 8080}
  k8s/namespace.yaml: |
    apiVersion: v1
    kind: Namespace
    metadata: {name: shop}
ends: rejected invalid-config
rules: [invalid-manifest]
shows: [k8s/]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: stock}
spec:
  replicas: 2
  selector:
    matchLabels: {app: stock}
  template:
    metadata:
      labels: {app: stock}
    spec:
      containers:
      - name: stock
        image: acme/stock:1b7e0d2
        ports:
        - {name: http, containerPort: 8080}
        readinessProbe:
          httpGet: {path: /ready, port: 8080}
          initialDelaySeconds: 5
---
apiVersion: v1
kind: Service
metadata:
  name: stock
  labels: {app: stock}
spec:
  type: LoadBalancer
  selector: {app: stock}
  ports:
  - {name: http, port: 80, targetPort: 8080}
