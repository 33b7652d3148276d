scenario: a KUBECONFIG whose file is not there points to the step that logs in
source: https://github.com/WyriHaximus/github-action-helm3/issues/41
base: [deployment, service-numeric-target, httproute]
with:
  kubeconfig: ""
env: { KUBECONFIG: "{{workspace}}/_temp/kubeconfig_1634810521" }
ends: rejected cluster-unreachable
rules: [kubeconfig-missing]
shows: [KUBECONFIG]
