scenario: a kubeconfig in the variable that another action reads is told the input for it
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
