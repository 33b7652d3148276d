scenario: a wrapped base64 kubeconfig that was cut to its first line is rejected
source: https://github.com/tale/kubectl-action/issues/9
base: [deployment-own-registry, service, httproute]
with:
  namespace: shop
  kubeconfig: YXBpVmVyc2lvbjogdjEKY2x1c3RlcnM6Ci0gY2x1c3RlcjoKICAgIGNlcnRpZmljYXRlLWF1dGhv
ends: rejected cluster-unreachable
rules: [kubeconfig-no-context]
