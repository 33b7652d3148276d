scenario: a `current-context` that does not exist is rejected, and the error lists the existing context
source: https://github.com/kubenav/kubenav/issues/736
base: [deployment, service, httproute, auto-metrics]
with:
  kubeconfig: |
    apiVersion: v1
    kind: Config
    clusters:
      - name: prod
        cluster: { server: "{{server}}", insecure-skip-tls-verify: true }
    users:
      - name: ci
        user: { token: "{{token}}" }
    contexts:
      - name: prod
        context: { cluster: prod, user: ci, namespace: shop }
    current-context: production-old
users: httproute/web
ends: rejected cluster-unreachable
rules: [kubeconfig-unknown-context]
shows: [prod]
