scenario: a kubeconfig of EKS with the authenticator of its first years, which the runner lacks, is told what takes its place
source: https://github.com/actions/example-aws/pull/2
with:
  image: registry.example/web:2
  deployment: web
  namespace: shop
  kubeconfig: |
    apiVersion: v1
    kind: Config
    clusters:
    - name: aws
      cluster:
        server: '{{server}}'
        insecure-skip-tls-verify: true
    contexts:
    - name: aws
      context:
        cluster: aws
        user: aws
    current-context: aws
    users:
    - name: aws
      user:
        exec:
          apiVersion: client.authentication.k8s.io/v1alpha1
          command: aws-iam-authenticator
          args:
          - token
          - -i
          - shop
ends: rejected cluster-unreachable
shows:
- aws-iam-authenticator
- update-kubeconfig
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
