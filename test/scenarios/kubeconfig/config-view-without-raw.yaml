scenario: redacted output of `kubectl config view` is rejected, and the error suggests `--raw`
source: steebchen/kubectl, README.md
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
        certificate-authority-data: DATA+OMITTED
    users:
    - name: deploy
      user:
        token: REDACTED
    contexts:
    - name: prod
      context:
        cluster: prod
        user: deploy
    current-context: prod
users: ingress/web
ends: rejected cluster-unreachable
rules: [kubeconfig-credentials]
shows: ["--raw"]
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
