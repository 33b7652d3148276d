scenario: a kubeconfig with an OIDC auth provider authenticates with its ID token
source: https://github.com/coreos/tectonic-forum/issues/80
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
        auth-provider:
          name: oidc
          config: { client-id: kubectl, id-token: "{{token}}" }
    contexts: [{ name: prod, context: { cluster: prod, user: ci } }]
    current-context: prod
ends: planned planned
