scenario: a kubeconfig with a name and a password, which clusters no longer take, is told the token that it needs
source: https://github.com/kubernetes/kubernetes/pull/4517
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
        username: admin
        password: sandbox-reader-52be07a1
    contexts: [{ name: prod, context: { cluster: prod, user: ci } }]
    current-context: prod
ends: rejected cluster-unreachable
rules: [api-unreachable]
shows: [basic authentication, token]
hides: [sandbox-reader-52be07a1]
