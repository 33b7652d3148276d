scenario: two colon-separated paths in `kubeconfig` are rejected, and the error names the variable that merges files
source: https://github.com/Azure/k8s-set-context/issues/60
base: [deployment, service, httproute]
with:
  kubeconfig: tst.yaml:acc.yaml
  context: prod
ends: rejected cluster-unreachable
rules: [kubeconfig-missing]
shows: [$KUBECONFIG]
