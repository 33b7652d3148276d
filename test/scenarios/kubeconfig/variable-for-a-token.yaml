scenario: a kubeconfig whose token is an unexpanded shell variable is rejected
source: a kubeconfig written by cat <<'EOF'
with:
  image: ghcr.io/acme/web:2
  deployment: web
  kubeconfig: |
    apiVersion: v1
    kind: Config
    clusters: [{ name: prod, cluster: { server: "{{server}}" } }]
    users: [{ name: ci, user: { token: "${KUBE_TOKEN}" } }]
    contexts: [{ name: prod, context: { cluster: prod, user: ci } }]
    current-context: prod
ends: rejected cluster-unreachable
rules: [kubeconfig-credentials]
