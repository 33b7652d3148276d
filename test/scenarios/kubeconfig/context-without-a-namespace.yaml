scenario: a kubeconfig of EKS names no namespace, and what is missing is told
source: https://docs.aws.amazon.com/cli/latest/reference/eks/update-kubeconfig.html
base: [deployment, service, httproute]
with:
  namespace: ''
  kubeconfig: |
    apiVersion: v1
    kind: Config
    clusters: [{ name: eks, cluster: { server: "{{server}}" } }]
    contexts: [{ name: eks, context: { cluster: eks, user: eks } }]
    current-context: eks
    users: [{ name: eks, user: { token: "{{token}}" } }]
ends: rejected deployment-not-found
rules: [deployment-missing]
