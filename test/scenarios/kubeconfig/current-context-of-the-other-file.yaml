scenario: the first KUBECONFIG file's `current-context` may be defined in the second file
source: https://github.com/doitintl/kube-no-trouble/issues/123
base: [deployment, service, httproute]
with:
  kubeconfig: ""
users: httproute/web
files:
  stage.yaml: |
    apiVersion: v1
    kind: Config
    clusters: [{ name: stage, cluster: { server: "{{server}}" } }]
    users: [{ name: stage, user: { token: "token-of-stage" } }]
    contexts: [{ name: stage, context: { cluster: stage, user: stage, namespace: shop } }]
    current-context: prod
  prod.yaml: |
    apiVersion: v1
    kind: Config
    clusters: [{ name: prod, cluster: { server: "{{server}}" } }]
    users: [{ name: prod, user: { token: "{{token}}" } }]
    contexts: [{ name: prod, context: { cluster: prod, user: prod, namespace: shop } }]
    current-context: prod
env:
  KUBECONFIG: "{{workspace}}/stage.yaml:{{workspace}}/prod.yaml"
ends: promoted completed
