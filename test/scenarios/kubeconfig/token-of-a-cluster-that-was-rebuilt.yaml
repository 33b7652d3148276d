scenario: a token that the cluster does not recognise is rejected as an authentication error, not as missing RBAC permissions
source: https://github.com/kubesphere/ks-devops/issues/578
base: [deployment, service, httproute, auto-metrics]
with:
  kubeconfig: |
    apiVersion: v1
    kind: Config
    clusters:
      - name: prod
        cluster:
          server: "{{server}}"
          insecure-skip-tls-verify: true
    users:
      - { name: deployer, user: { token: "made-up-token-9034" } }
    contexts:
      - { name: prod, context: { cluster: prod, user: deployer, namespace: shop } }
    current-context: prod
users: httproute/web
ends: rejected cluster-unreachable
rules: [api-unreachable]
hides: [made-up-token-9034]
