scenario: a kubeconfig token with a trailing newline is accepted
source: https://github.com/flanksource/mission-control/pull/1205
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
        token: |
          {{token}}
    contexts: [{ name: prod, context: { cluster: prod, user: ci } }]
    current-context: prod
ends: planned planned
