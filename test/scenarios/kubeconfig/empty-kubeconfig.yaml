scenario: the empty kubeconfig that an unconfigured kubectl prints is rejected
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
