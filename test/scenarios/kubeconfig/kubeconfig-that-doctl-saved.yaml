scenario: a kubeconfig that doctl saved in the workspace is accepted with an explicit `context`
source: https://github.com/do-community/example-doctl-action/pull/1
base: [deployment-own-registry, service, httproute]
with:
  namespace: shop
  kubeconfig: '{{workspace}}/.kubeconfig'
  context: do-nyc1-shop
files:
  .kubeconfig: |
    apiVersion: v1
    kind: Config
    clusters:
    - name: do-nyc1-shop
      cluster:
        server: '{{server}}'
        insecure-skip-tls-verify: true
    contexts:
    - name: do-nyc1-shop
      context:
        cluster: do-nyc1-shop
        user: do-nyc1-shop-admin
    current-context: do-nyc1-shop
    users:
    - name: do-nyc1-shop-admin
      user:
        token: '{{token}}'
ends: promoted completed
