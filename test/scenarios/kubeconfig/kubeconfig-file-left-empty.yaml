scenario: a kubeconfig that a step has made and left empty is told so
source: https://github.com/berkeley-dsep-infra/hubploy/pull/62
base: [deployment, service, httproute]
with:
  command: plan
  kubeconfig: "{{workspace}}/kubeconfig"
files:
  kubeconfig: ""
ends: rejected cluster-unreachable
rules: [kubeconfig-wrong-content]
