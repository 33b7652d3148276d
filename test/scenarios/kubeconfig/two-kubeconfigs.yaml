scenario: two colon-separated kubeconfig paths are rejected when neither file exists
source: https://github.com/Azure/k8s-set-context/issues/60
base: [deployment, service, httproute]
with:
  kubeconfig: tst.yaml:acc.yaml
  context: prod
ends: rejected cluster-unreachable
rules: [kubeconfig-missing]
shows: [2 paths]
