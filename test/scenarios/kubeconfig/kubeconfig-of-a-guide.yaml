scenario: a kubeconfig whose `server` is still a tutorial's placeholder is rejected
source: https://github.com/kubernetes/kubernetes/issues/69278
base: [deployment, service, httproute]
with:
  kubeconfig: |
    apiVersion: v1
    clusters:
    - cluster:
        server: <endpoint-url>
        certificate-authority-data: "<base64-encoded-ca-cert>"
      name: kubernetes
    contexts:
    - context:
        cluster: kubernetes
        user: aws
      name: aws
    current-context: aws
    kind: Config
    users:
    - name: aws
      user:
        token: "{{token}}"
ends: rejected cluster-unreachable
rules: [kubeconfig-server]
