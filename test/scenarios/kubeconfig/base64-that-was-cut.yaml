scenario: a truncated base64 kubeconfig is rejected, because it has no context
source: https://github.com/actions-hub/kubectl/issues/10
base: [deployment, service, httproute]
with:
  kubeconfig: YXBpVmVyc2lvbjogdjEKa2luZDogQ29uZmlnCmNsdXN0ZXJzOgotIG5hbWU6IHByb2QKICBjbHVzdGVyOgogICAgc2VydmVyOiBodHRwczovL3Byb2QuZXhhbXBsZTo2NDQzCmNvbnRleHRzOgotIG5
ends: rejected cluster-unreachable
rules: [kubeconfig-no-context]
