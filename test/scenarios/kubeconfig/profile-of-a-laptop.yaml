scenario: an exec plugin that fails on a laptop's AWS profile is rejected, and the error mentions the profile
source: https://github.com/kodermax/kubectl-aws-eks/pull/16
base: [deployment-own-registry, service, ingress, auto-metrics]
with:
  namespace: shop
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
          command: /bin/sh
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
rules: [api-unreachable]
shows: [profile]
---
kind: Deployment
spec:
  template:
    spec:
      containers:
      - name: web
        image: registry.example/web:1
        ports:
        - {containerPort: 8080}
---
kind: Service
spec:
  ports:
  - {port: 80, targetPort: 8080}
