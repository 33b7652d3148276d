scenario: a Kustomize manifest is released in the namespace of the current context
source: alex-egorov/hello-cluster, cluster/README.md
with:
  deployment: web
  namespace: ''
  manifest: built.yaml
  kubeconfig: ''
  route: replicas
env:
  HOME: '{{workspace}}/home'
  KUBECONFIG: ''
files:
  home/.kube/config: |
    apiVersion: v1
    kind: Config
    clusters:
    - name: prod
      cluster: {server: '{{server}}'}
    users:
    - name: prod
      user: {token: '{{token}}'}
    contexts:
    - name: prod
      context: {cluster: prod, user: prod, namespace: staging}
    current-context: prod
  built.yaml: |
    apiVersion: v1
    kind: Service
    metadata: {name: web, namespace: staging}
    spec:
      type: NodePort
      selector: {app: web}
      ports:
      - {port: 80, targetPort: http}
    ---
    apiVersion: apps/v1
    kind: Deployment
    metadata:
      name: web
      labels: {app: cc}
      namespace: staging
    spec:
      replicas: 1
      selector:
        matchLabels: {app: web}
      template:
        metadata:
          labels: {app: web}
        spec:
          containers:
          - name: web
            image: gcr.io/acme/web:staging-4f2a4f2a4f2a4f2a4f2a4f2a4f2a4f2a4f2a4f2a
            ports:
            - {name: http, containerPort: 8080}
            envFrom:
            - secretRef: {name: web}
ends: promoted completed
---
apiVersion: v1
kind: Namespace
metadata: {name: staging}
---
apiVersion: v1
kind: Secret
metadata: {name: web, namespace: staging}
stringData: {key: made-up-4410}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  labels: {app: cc}
  namespace: staging
spec:
  replicas: 1
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
    spec:
      containers:
      - name: web
        image: gcr.io/acme/web:staging-9c1d9c1d9c1d9c1d9c1d9c1d9c1d9c1d9c1d9c1d
        ports:
        - {name: http, containerPort: 8080}
        envFrom:
        - secretRef: {name: web}
---
apiVersion: v1
kind: Service
metadata: {name: web, namespace: staging}
spec:
  type: NodePort
  selector: {app: web}
  ports:
  - {port: 80, targetPort: http}
