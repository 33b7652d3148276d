scenario: a kubeconfig token with a `Bearer` prefix is accepted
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
ends: planned planned
