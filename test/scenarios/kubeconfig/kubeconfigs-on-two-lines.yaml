scenario: two kubeconfig paths on separate lines are rejected
source: https://github.com/kubernetes/kubernetes/issues/17658
base: [deployment, service, httproute]
with:
  command: plan
  kubeconfig: |
    {{workspace}}/cluster.yaml
    {{workspace}}/user.yaml
files:
  cluster.yaml: |
    apiVersion: v1
    kind: Config
    clusters: [{ name: prod, cluster: { server: "{{server}}" } }]
    contexts: [{ name: prod, context: { cluster: prod, user: ci } }]
    current-context: prod
  user.yaml: |
    apiVersion: v1
    kind: Config
    users: [{ name: ci, user: { token: "{{token}}" } }]
ends: rejected cluster-unreachable
rules: [kubeconfig-wrong-content]
shows: [gh secret set KUBECONFIG]
