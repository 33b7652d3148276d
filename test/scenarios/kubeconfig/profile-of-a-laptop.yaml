scenario: a login program that fails on the profile of a laptop is refused with the cause
source: https://github.com/kodermax/kubectl-aws-eks/pull/16
with:
  image: registry.example/web:2
  deployment: web
  namespace: shop
  metrics: |
    - preset: auto
  kubeconfig: |
    apiVersion: v1
    kind: Config
    clusters:
    - name: prod
      cluster:
        server: '{{server}}'
        insecure-skip-tls-verify: true
    users:
    - name: deploy
      user:
        exec:
          apiVersion: client.authentication.k8s.io/v1beta1
          command: sh
          args:
          - '{{workspace}}/mock-login.sh'
          env:
          - name: AWS_PROFILE
            value: office-admin
    contexts:
    - name: prod
      context:
        cluster: prod
        user: deploy
    current-context: prod
users: ingress/web
ends: rejected cluster-unreachable
files:
  mock-login.sh: |
    echo "no profile $AWS_PROFILE is configured" >&2
    exit 255
shows:
- profile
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
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: web}
spec:
  ingressClassName: nginx
  rules:
  - host: shop.example
    http:
      paths:
      - path: /
        pathType: Prefix
        backend:
          service:
            name: web
            port: {number: 80}
