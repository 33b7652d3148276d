scenario: a kubeconfig that is only in the variable KUBE_CONFIG is rejected, and the error shows how to pass it
source: https://github.com/actions-hub/kubectl/issues/22
with:
  image: ghcr.io/acme/web:2
  deployment: web
env:
  KUBECONFIG: ''
  HOME: '{{workspace}}'
  KUBE_CONFIG: |
    apiVersion: v1
    kind: Config
    clusters: [{ name: prod, cluster: { server: "{{server}}" } }]
    users: [{ name: ci, user: { token: "{{token}}" } }]
    contexts: [{ name: prod, context: { cluster: prod, user: ci } }]
    current-context: prod
ends: rejected cluster-unreachable
rules: [kubeconfig-missing]
shows: ["kubeconfig: ${{ env.KUBE_CONFIG }}"]
