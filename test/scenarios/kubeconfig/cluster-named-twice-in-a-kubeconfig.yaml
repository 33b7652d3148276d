scenario: a kubeconfig with two clusters of the same name uses the first and gets a warning
source: https://github.com/kubernetes-client/python/issues/445
base: [deployment, service, httproute]
with:
  kubeconfig: |
    apiVersion: v1
    kind: Config
    clusters:
      - { name: prod, cluster: { server: "{{server}}/k8s/clusters/deleted" } }
      - { name: prod, cluster: { server: "{{server}}" } }
    users: [{ name: ci, user: { token: "{{token}}" } }]
    contexts: [{ name: prod, context: { cluster: prod, user: ci } }]
    current-context: prod
users: httproute/web
ends: rejected refused-by-cluster
rules: [api-rejected, kubeconfig-duplicate-name]
shows: ['"prod"']
