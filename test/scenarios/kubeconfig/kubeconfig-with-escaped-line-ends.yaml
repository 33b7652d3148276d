scenario: a kubeconfig with a literal `\n` for each newline is rejected
source: https://github.com/actions/actions-runner-controller/issues/2035
base: [deployment, service, httproute]
with:
  kubeconfig: "apiVersion: v1\\nkind: Config\\nclusters:\\n  - name: prod\\n    cluster: { server: \"{{server}}\", insecure-skip-tls-verify: true }\\nusers:\\n  - name: ci\\n    user: { token: \"{{token}}\" }\\ncontexts:\\n  - name: prod\\n    context: { cluster: prod, user: ci, namespace: shop }\\ncurrent-context: prod\\n"
ends: rejected cluster-unreachable
rules: [kubeconfig-unreadable]
shows: [gh secret set KUBECONFIG]
