scenario: a kubeconfig token with a `Bearer` prefix is rejected
source: https://github.com/store2be/pape-rs/pull/60
base: [deployment, service, httproute]
with:
  command: plan
  kubeconfig: |
    apiVersion: v1
    kind: Config
    clusters:
    - name: prod
      cluster:
        server: "{{server}}"
    users:
    - name: ci
      user:
        token: "Bearer {{token}}"
    contexts: [{ name: prod, context: { cluster: prod, user: ci } }]
    current-context: prod
ends: rejected cluster-unreachable
rules: [kubeconfig-credentials]
shows: [Bearer]
