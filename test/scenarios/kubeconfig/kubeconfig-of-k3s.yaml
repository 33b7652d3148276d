scenario: a k3s kubeconfig that points to 127.0.0.1 is rejected as unreachable, and the error shows that address
source: https://github.com/actions-hub/kubectl/issues/30
base: [deployment, service, httproute]
with:
  kubeconfig: |
    apiVersion: v1
    clusters:
    - cluster:
        server: https://127.0.0.1:6443
      name: default
    contexts:
    - context:
        cluster: default
        user: default
      name: default
    current-context: default
    kind: Config
    preferences: {}
    users:
    - name: default
      user:
        token: not-a-real-token
ends: rejected cluster-unreachable
rules: [api-unreachable]
shows: [127.0.0.1]
hides: [not-a-real-token]
