scenario: an unknown `context` is rejected, and the error lists the kubeconfig's contexts
source: https://github.com/Azure/k8s-deploy/issues/118
base: [deployment, service, httproute]
with:
  context: microk8s
ends: rejected cluster-unreachable
rules: [kubeconfig-unknown-context]
shows: [microk8s, sandbox]
