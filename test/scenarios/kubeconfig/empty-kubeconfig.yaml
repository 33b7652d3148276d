scenario: a kubeconfig without a cluster, as kubectl prints it where none is set up
source: https://github.com/element-hq/ess-helm/issues/1041
base: [deployment, service, httproute]
with:
  kubeconfig: |
    apiVersion: v1
    clusters: null
    contexts: null
    current-context: ""
    kind: Config
    users: null
ends: rejected cluster-unreachable
rules: [kubeconfig-wrong-content]
