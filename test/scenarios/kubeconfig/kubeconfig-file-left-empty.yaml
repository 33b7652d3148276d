scenario: an empty kubeconfig file is rejected
source: https://github.com/berkeley-dsep-infra/hubploy/pull/62
base: [deployment, service, httproute]
with:
  command: plan
  kubeconfig: "{{workspace}}/kubeconfig"
files:
  kubeconfig: ""
ends: rejected cluster-unreachable
rules: [kubeconfig-wrong-content]
