scenario: a committed kubeconfig without credentials is rejected as anonymous, and the error asks for a token
source: https://github.com/zlab-jp/kubernetes-resource/pull/46
base: [deployment, service, httproute, auto-metrics]
with:
  kubeconfig: "{{workspace}}/deploy/kubeconfig.yaml"
files:
  deploy/kubeconfig.yaml: |
    apiVersion: v1
    kind: Config
    clusters:
      - name: prod
        cluster: { server: "{{server}}", insecure-skip-tls-verify: true }
    users:
      - name: ci
        user: {}
    contexts:
      - name: prod
        context: { cluster: prod, user: ci, namespace: shop }
    current-context: prod
users: httproute/web
ends: rejected forbidden
rules: [rbac-anonymous]
shows: [token]
