scenario: a kubeconfig that a step has written into the workspace is found by the variable for it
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
