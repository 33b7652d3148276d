scenario: a kubeconfig whose exec plugin is not installed is rejected, and the error names the program
source: https://github.com/kodermax/kubectl-aws-eks/issues/17
base: [deployment, service, httproute]
with:
  kubeconfig: |
    apiVersion: v1
    kind: Config
    current-context: eks
    contexts: [{ name: eks, context: { cluster: eks, user: eks } }]
    clusters: [{ name: eks, cluster: { server: "https://127.0.0.1:9" } }]
    users: [{ name: eks, user: { exec: { apiVersion: client.authentication.k8s.io/v1alpha1, command: aws-iam-authenticator, args: [token, -i, shop] } } }]
ends: rejected cluster-unreachable
rules: [api-unreachable]
shows: [aws-iam-authenticator]
hides: [this machine can reach it, local address of this machine]
