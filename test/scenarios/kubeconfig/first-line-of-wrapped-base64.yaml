scenario: the first line of a kubeconfig in wrapped base64, which is all that a variable of the job kept, is told that it
  is cut
source: https://github.com/tale/kubectl-action/issues/9
base: [deployment-own-registry, service, httproute]
with:
  namespace: shop
  kubeconfig: YXBpVmVyc2lvbjogdjEKY2x1c3RlcnM6Ci0gY2x1c3RlcjoKICAgIGNlcnRpZmljYXRlLWF1dGhv
ends: rejected cluster-unreachable
rules: [kubeconfig-no-context]
