scenario: two kubeconfigs joined by `---` are rejected when `context` is in the second one
source: https://github.com/kubernetes/kubectl/issues/1123
base: [deployment, service, httproute]
with:
  context: prod
  kubeconfig: |
    apiVersion: v1
    kind: Config
    clusters: [{ name: stage, cluster: { server: "{{server}}" } }]
    users: [{ name: stage, user: { token: "token-of-stage" } }]
    contexts: [{ name: stage, context: { cluster: stage, user: stage, namespace: shop } }]
    current-context: stage
    ---
    apiVersion: v1
    kind: Config
    clusters: [{ name: prod, cluster: { server: "{{server}}" } }]
    users: [{ name: prod, user: { token: "{{token}}" } }]
    contexts: [{ name: prod, context: { cluster: prod, user: prod, namespace: shop } }]
    current-context: prod
users: httproute/web
ends: rejected cluster-unreachable
rules: [kubeconfig-unknown-context]
shows: ["`context`"]
hides: [token-of-stage]
