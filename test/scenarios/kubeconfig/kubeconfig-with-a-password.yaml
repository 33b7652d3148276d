scenario: a kubeconfig with basic authentication is rejected, and the error asks for a token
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
