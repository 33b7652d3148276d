scenario: a KUBECONFIG variable that names a missing file is rejected, and the error names the variable
source: https://github.com/WyriHaximus/github-action-helm3/issues/41
base: [deployment, service-numeric-target, httproute]
with:
  kubeconfig: ""
env: { KUBECONFIG: "{{workspace}}/_temp/kubeconfig_1634810521" }
ends: rejected cluster-unreachable
rules: [kubeconfig-missing]
shows: [KUBECONFIG]
