scenario: an expired ServiceAccount token is rejected without a hint about the network
source: https://github.com/kiwix/kiwix-js-pwa/issues/846
base: [deployment-own-registry, service, httproute]
with:
  namespace: shop
  kubeconfig: |
    apiVersion: v1
    kind: Config
    clusters:
    - name: prod
      cluster:
        server: '{{server}}'
        insecure-skip-tls-verify: true
    contexts:
    - name: prod
      context:
        cluster: prod
        user: prod
    current-context: prod
    users:
    - name: prod
      user:
        token: eyJhbGciOiJSUzI1NiJ9.eyJzdWIiOiJzeXN0ZW06c2VydmljZWFjY291bnQ6c2hvcDpkZXBsb3llciIsImlhdCI6MTU1NDE2MzIwMCwiZXhwIjoxNTg1Njk5MjAwfQ.c2lnbmF0dXJl
ends: rejected cluster-unreachable
rules: [api-unreachable]
hides: [this machine can reach it, eyJhbGciOiJSUzI1NiJ9.eyJzdWIiOiJzeXN0ZW06c2VydmljZWFjY291bnQ6c2hvcDpkZXBsb3llciIsImlhdCI6MTU1NDE2MzIwMCwiZXhwIjoxNTg1Njk5MjAwfQ.c2lnbmF0dXJl]
