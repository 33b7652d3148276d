scenario: the name of the secret in place of its value is told how a workflow writes it
source: https://github.com/Azure/k8s-deploy/issues/102
with:
  image: ghcr.io/acme/web:2
  deployment: web
  kubeconfig: KUBECONFIG
ends: rejected cluster-unreachable
rules: [kubeconfig-missing]
shows: ["${{ secrets."]
