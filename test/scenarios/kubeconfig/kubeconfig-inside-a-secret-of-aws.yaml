scenario: a kubeconfig still wrapped in the JSON of AWS Secrets Manager is rejected
source: https://github.com/mumoshu/aws-secret-operator/issues/29
base: [deployment, service, httproute]
with:
  kubeconfig: '{"kubeconfig":"apiVersion: v1\nkind: Config\nclusters: [{ name: prod, cluster: { server: \"{{server}}\" } }]\nusers: [{ name: prod, user: { token: \"{{token}}\" } }]\ncontexts: [{ name: prod, context: { cluster: prod, user: prod, namespace: shop } }]\ncurrent-context: prod\n"}'
users: httproute/web
ends: rejected cluster-unreachable
rules: [kubeconfig-wrong-content]
