scenario: a kubeconfig that `echo` collapsed onto one line is rejected without printing its token
source: https://github.com/google-github-actions/get-gke-credentials/issues/20
base: [deployment, service, httproute]
with:
  kubeconfig: 'apiVersion: v1 clusters: - cluster: server: https://192.0.2.7 name: shop contexts: - context: cluster: shop user: shop name: shop current-context: shop kind: Config users: - name: shop user: token: not-a-real-token' 
ends: rejected cluster-unreachable
rules: [kubeconfig-unreadable]
hides: [not-a-real-token]
