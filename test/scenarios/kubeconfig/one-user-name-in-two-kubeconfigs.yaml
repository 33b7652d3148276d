scenario: when two KUBECONFIG files have a user of the same name, the authentication error comes with a warning about it
source: https://github.com/kubernetes/kubectl/issues/795
base: [deployment, service, httproute]
with:
  kubeconfig: ""
  context: prod
users: httproute/web
files:
  stage.yaml: |
    apiVersion: v1
    kind: Config
    clusters: [{ name: stage, cluster: { server: "{{server}}" } }]
    users: [{ name: admin, user: { token: "token-of-stage" } }]
    contexts: [{ name: stage, context: { cluster: stage, user: admin, namespace: shop } }]
    current-context: stage
  prod.yaml: |
    apiVersion: v1
    kind: Config
    clusters: [{ name: prod, cluster: { server: "{{server}}" } }]
    users: [{ name: admin, user: { token: "{{token}}" } }]
    contexts: [{ name: prod, context: { cluster: prod, user: admin, namespace: shop } }]
    current-context: prod
env:
  KUBECONFIG: "{{workspace}}/stage.yaml:{{workspace}}/prod.yaml"
ends: rejected cluster-unreachable
rules: [api-unreachable, kubeconfig-duplicate-name]
shows: ['"admin"']
hides: [token-of-stage]
