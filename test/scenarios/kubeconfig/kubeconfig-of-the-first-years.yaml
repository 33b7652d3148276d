scenario: a kubeconfig with the legacy `api-version` field in its cluster is accepted
source: https://github.com/kubernetes/kubernetes/pull/15585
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
        api-version: v1
    users:
    - name: ci
      user:
        token: "{{token}}"
    contexts: [{ name: prod, context: { cluster: prod, user: ci } }]
    current-context: prod
    preferences: { colors: true }
ends: planned planned
