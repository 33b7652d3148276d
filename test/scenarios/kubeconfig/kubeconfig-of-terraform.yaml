scenario: a kubeconfig wrapped in the `<<EOT` markers of `terraform output` is rejected, and the error names `-raw`
source: https://github.com/ovh/terraform-provider-ovh/issues/487
base: [deployment, service, httproute]
with:
  kubeconfig: |
    <<EOT
    apiVersion: v1
    kind: Config
    current-context: shop
    clusters: [{ name: shop, cluster: { server: "{{server}}", insecure-skip-tls-verify: true } }]
    users: [{ name: shop, user: { token: "{{token}}" } }]
    contexts: [{ name: shop, context: { cluster: shop, user: shop, namespace: shop } }]

    EOT
ends: rejected cluster-unreachable
rules: [kubeconfig-unreadable]
shows: [-raw]
