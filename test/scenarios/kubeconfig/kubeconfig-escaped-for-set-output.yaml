scenario: a kubeconfig whose line ends were escaped for set-output is refused with the cause
source: https://github.com/deliverybot/helm/pull/39
base: [deployment, service, httproute, auto-metrics]
with:
  kubeconfig: "apiVersion: v1%0Akind: Config%0Aclusters:%0A  - name: prod%0A    cluster: { server: \"{{server}}\", insecure-skip-tls-verify: true }%0Ausers:%0A  - name: ci%0A    user: { token: \"{{token}}\" }%0Acontexts:%0A  - name: prod%0A    context: { cluster: prod, user: ci, namespace: shop }%0Acurrent-context: prod%0A"
users: httproute/web
ends: rejected cluster-unreachable
rules: [kubeconfig-unreadable]
