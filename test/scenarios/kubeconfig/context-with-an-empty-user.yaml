scenario: a context with an empty user gets a warning and is rejected as anonymous
source: https://github.com/kubernetes/website/issues/15715
base: [deployment, service, httproute, auto-metrics]
with:
  context: live
  kubeconfig: |
    apiVersion: v1
    kind: Config
    clusters:
      - name: prod
        cluster:
          server: "{{server}}"
          insecure-skip-tls-verify: true
    users:
      - { name: deployer, user: { token: "{{token}}" } }
    contexts:
      - { name: prod, context: { cluster: prod, user: deployer } }
      - { name: live, context: { cluster: prod, user: "", namespace: shop } }
    current-context: prod
users: httproute/web
ends: rejected forbidden
rules: [kubeconfig-no-user, rbac-anonymous]
shows: [live]
