scenario: with no namespace in the inputs or the EKS kubeconfig, the Deployment is not found and the release is rejected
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
