scenario: a kubeconfig with newlines escaped as `%0A` for set-output is rejected as unreadable
source: https://github.com/deliverybot/helm/pull/39
base: [deployment, service, httproute, auto-metrics]
with:
  kubeconfig: "apiVersion: v1%0Akind: Config%0Aclusters:%0A  - name: prod%0A    cluster: { server: \"{{server}}\", insecure-skip-tls-verify: true }%0Ausers:%0A  - name: ci%0A    user: { token: \"{{token}}\" }%0Acontexts:%0A  - name: prod%0A    context: { cluster: prod, user: ci, namespace: shop }%0Acurrent-context: prod%0A"
users: httproute/web
ends: rejected cluster-unreachable
rules: [kubeconfig-unreadable]
