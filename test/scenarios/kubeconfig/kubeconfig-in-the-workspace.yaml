scenario: "`$GITHUB_WORKSPACE` in the `kubeconfig` path is expanded"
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
ends: planned planned
