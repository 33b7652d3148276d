scenario: a kubeconfig path as `context` is rejected, and the error suggests the input `kubeconfig`
source: https://github.com/eldadru/ksniff/issues/150
base: [deployment, service, httproute]
with:
  context: "{{workspace}}/prod.yaml"
  kubeconfig: |
    apiVersion: v1
    kind: Config
    clusters: [{ name: stage, cluster: { server: "{{server}}" } }]
    users: [{ name: stage, user: { token: "{{token}}" } }]
    contexts: [{ name: stage, context: { cluster: stage, user: stage, namespace: shop } }]
    current-context: stage
users: httproute/web
files:
  prod.yaml: |
    apiVersion: v1
    kind: Config
    clusters: [{ name: prod, cluster: { server: "{{server}}" } }]
    users: [{ name: prod, user: { token: "{{token}}" } }]
    contexts: [{ name: prod, context: { cluster: prod, user: prod, namespace: shop } }]
    current-context: prod
ends: rejected cluster-unreachable
rules: [kubeconfig-unknown-context]
shows: [stage, kubeconfig]
