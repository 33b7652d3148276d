scenario: a token copied from its Secret and still in base64 is rejected, with a hint about base64
source: https://github.com/ollypom/ee-jenkins/pull/1
base: [deployment, service, httproute]
with:
  namespace: shop
  kubeconfig: |
    apiVersion: v1
    kind: Config
    clusters: [{ name: prod, cluster: { server: "{{server}}", insecure-skip-tls-verify: true } }]
    contexts: [{ name: prod, context: { cluster: prod, user: deploy } }]
    current-context: prod
    users: [{ name: deploy, user: { token: ZXlKaGJHY2lPaUpTVXpJMU5pSXNJbXRwWkNJNkluZ2lmUS5leUp6ZFdJaU9pSnplWE4wWlcwNmMyVnlkbWxqWldGalkyOTFiblE2YzJodmNEcGtaWEJzYjNraWZRLmMybG5ibUYwZFhKbA== } }]
ends: rejected cluster-unreachable
rules: [kubeconfig-credentials]
shows: [base64]
hides: ["ZXlKaGJHY2lPaUpTVXpJMU5pSXNJbXRwWkNJNkluZ2lmUS5leUp6ZFdJaU9pSnplWE4wWlcwNmMyVnlkbWxqWldGalkyOTFiblE2YzJodmNEcGtaWEJzYjNraWZRLmMybG5ibUYwZFhKbA=="]
