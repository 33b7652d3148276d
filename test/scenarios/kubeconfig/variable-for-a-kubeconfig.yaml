scenario: a shell variable as `kubeconfig` is rejected, and the error suggests a workflow expression
source: https://github.com/Azure/k8s-set-context/issues/42
base: [deployment, service, httproute]
with:
  kubeconfig: $KUBECONFIG_SECRET
ends: rejected cluster-unreachable
rules: [kubeconfig-missing]
shows: ["${{"]
