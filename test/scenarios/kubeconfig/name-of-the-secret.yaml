scenario: a secret's name instead of its value in `kubeconfig` is rejected, and the error shows the `secrets` expression
source: https://github.com/Azure/k8s-deploy/issues/102
with:
  image: ghcr.io/acme/web:2
  deployment: web
  kubeconfig: KUBECONFIG
ends: rejected cluster-unreachable
rules: [kubeconfig-missing]
shows: ["${{ secrets."]
