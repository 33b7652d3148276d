scenario: an unexpanded `$GITHUB_WORKSPACE` in the KUBECONFIG variable is rejected, and the error suggests an expression
source: https://github.com/stefanprodan/kube-tools/issues/12
base: [deployment, service-numeric-target, httproute]
with:
  kubeconfig: ""
files:
  .kube/config: |
    apiVersion: v1
    kind: Config
    clusters: [{ name: prod, cluster: { server: "{{server}}" } }]
    users: [{ name: ci, user: { token: "{{token}}" } }]
    contexts: [{ name: prod, context: { cluster: prod, user: ci } }]
    current-context: prod
env: { KUBECONFIG: $GITHUB_WORKSPACE/.kube/config }
ends: rejected cluster-unreachable
rules: [kubeconfig-missing]
shows: ["${{ github.workspace }}"]
