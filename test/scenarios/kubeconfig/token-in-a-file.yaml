scenario: a kubeconfig whose `tokenFile` ends in a newline is accepted
source: https://github.com/kubernetes-client/java/pull/36
base: [deployment, service, httproute]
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
      - name: deployer
        user:
          tokenFile: "{{workspace}}/token"
    contexts: [{ name: prod, context: { cluster: prod, user: deployer, namespace: shop } }]
    current-context: prod
files:
  token: |
    {{token}}
users: httproute/web
ends: promoted completed
