scenario: when an empty `kubeconfig` falls back to an earlier step's KUBECONFIG, the log names the cluster that was used
source: https://github.com/werf/actions/issues/47
base: [deployment, service-numeric-target, httproute]
with:
  namespace: web-production
  kubeconfig: ""
files:
  stage.kubeconfig: |
    apiVersion: v1
    kind: Config
    clusters: [{ name: stage-cluster, cluster: { server: "{{server}}" } }]
    users: [{ name: ci, user: { token: "{{token}}" } }]
    contexts: [{ name: stage-cluster, context: { cluster: stage-cluster, user: ci } }]
    current-context: stage-cluster
env: { KUBECONFIG: "{{workspace}}/stage.kubeconfig" }
ends: rejected deployment-not-found
rules: [namespace-missing]
shows: [stage-cluster]
