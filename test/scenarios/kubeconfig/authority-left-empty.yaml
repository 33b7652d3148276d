scenario: a kubeconfig with empty `certificate-authority-data` and `insecure-skip-tls-verify` is accepted
source: https://github.com/janosmiko/lfk/issues/23
base: [deployment, service, httproute]
with:
  kubeconfig: |
    apiVersion: v1
    kind: Config
    clusters: [{ name: edge, cluster: { server: "{{server}}", certificate-authority-data: "", insecure-skip-tls-verify: true } }]
    users: [{ name: edge, user: { token: "{{token}}" } }]
    contexts: [{ name: edge, context: { cluster: edge, user: edge, namespace: shop } }]
    current-context: edge
users: httproute/web
ends: promoted completed
