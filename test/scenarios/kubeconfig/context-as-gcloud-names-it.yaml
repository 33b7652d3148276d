scenario: a gcloud-style context name that the kubeconfig lacks is rejected, and the error lists the existing context
source: https://github.com/google-github-actions/get-gke-credentials/issues/86
base: [deployment, service, httproute]
with:
  kubeconfig: ""
  context: gke_acme_europe-west1-b_prod
env:
  KUBECONFIG: "{{workspace}}/gha-kubeconfig-1a2b3c"
files:
  gha-kubeconfig-1a2b3c: |
    apiVersion: v1
    kind: Config
    clusters: [{ name: prod, cluster: { server: "{{server}}" } }]
    users: [{ name: prod, user: { token: "{{token}}" } }]
    contexts: [{ name: prod, context: { cluster: prod, user: prod } }]
    current-context: prod
ends: rejected cluster-unreachable
rules: [kubeconfig-unknown-context]
shows: [gke_acme_europe-west1-b_prod, prod, "`context`"]
