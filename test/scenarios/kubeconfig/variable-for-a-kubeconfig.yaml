scenario: the name of a variable in place of a kubeconfig is told how a workflow writes it
source: https://github.com/Azure/k8s-set-context/issues/42
base: [deployment, service, httproute]
with:
  kubeconfig: $KUBECONFIG_SECRET
ends: rejected cluster-unreachable
rules: [kubeconfig-missing]
shows: ["${{"]
