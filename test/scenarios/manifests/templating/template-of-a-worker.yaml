scenario: a worker manifest with a tag placeholder in angle brackets and its own namespace is promoted with `image`
source: voting-app-example/worker, deploy/deploy.sh
with:
  image: registry.example/acme/worker:2
  deployment: worker
  namespace: vote
  manifest: '{{workspace}}/deploy/templates/worker.template.yaml'
  kubeconfig: '{{workspace}}/deploy/kubeconfig.yml'
  route: replicas
files:
  deploy/kubeconfig.yml: |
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
      context: {cluster: prod, user: prod}
    current-context: prod
  deploy/templates/worker.template.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: worker, namespace: vote}
    spec:
      replicas: 1
      selector:
        matchLabels: {app: worker}
      template:
        metadata:
          labels: {app: worker}
        spec:
          containers:
          - {name: worker, image: 'registry.example/acme/worker:<TAG>'}
          imagePullSecrets:
          - {name: pull}
ends: promoted completed
---
apiVersion: v1
kind: Namespace
metadata: {name: vote}
---
apiVersion: v1
kind: Secret
metadata: {name: pull, namespace: vote}
stringData: {key: made-up-4410}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: worker, namespace: vote}
spec:
  replicas: 1
  selector:
    matchLabels: {app: worker}
  template:
    metadata:
      labels: {app: worker}
    spec:
      containers:
      - {name: worker, image: 'registry.example/acme/worker:1'}
      imagePullSecrets:
      - {name: pull}
