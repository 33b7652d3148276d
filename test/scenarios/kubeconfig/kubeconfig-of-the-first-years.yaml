scenario: a kubeconfig with the version of the API in its cluster, as the first manuals have it, is read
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
