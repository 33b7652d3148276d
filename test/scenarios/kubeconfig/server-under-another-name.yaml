scenario: a kubeconfig with `tls-server-name` and a trailing slash in `server` is accepted
source: https://github.com/kubernetes/kubernetes/pull/82056
base: [deployment, service, httproute]
with:
  kubeconfig: |
    apiVersion: v1
    kind: Config
    clusters:
      - name: prod
        cluster:
          server: "{{server}}/"
          insecure-skip-tls-verify: true
          tls-server-name: kubernetes
    users:
      - name: deployer
        user:
          token: "{{token}}"
    contexts: [{ name: prod, context: { cluster: prod, user: deployer, namespace: shop } }]
    current-context: prod
users: httproute/web
ends: promoted completed
