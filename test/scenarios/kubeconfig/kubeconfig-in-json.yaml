scenario: a kubeconfig in JSON is accepted
source: https://github.com/WyriHaximus/github-action-helm3/issues/69
base: [deployment, service, httproute]
with:
  namespace: shop
  kubeconfig: |
    {
      "apiVersion": "v1",
      "kind": "Config",
      "clusters": [{ "name": "prod", "cluster": { "server": "{{server}}", "insecure-skip-tls-verify": true } }],
      "contexts": [{ "name": "prod", "context": { "cluster": "prod", "user": "deploy" } }],
      "current-context": "prod",
      "users": [{ "name": "deploy", "user": { "token": "{{token}}" } }]
    }
users: httproute/web
ends: promoted completed
