scenario: an unexpanded `$GITHUB_WORKSPACE` in the `kubeconfig` path is rejected, and the error suggests an expression
source: https://github.com/steebchen/kubectl/issues/3
base: [deployment, service, httproute]
with:
  command: plan
  kubeconfig: $GITHUB_WORKSPACE/.kubeconfig
files:
  .kubeconfig: |
    apiVersion: v1
    kind: Config
    clusters: [{ name: prod, cluster: { server: "{{server}}" } }]
    users: [{ name: ci, user: { token: "{{token}}" } }]
    contexts: [{ name: prod, context: { cluster: prod, user: ci } }]
    current-context: prod
ends: rejected cluster-unreachable
rules: [kubeconfig-missing]
shows: ["${{ github.workspace }}"]
