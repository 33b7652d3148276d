scenario: a KUBECONFIG variable that holds the content instead of a path is rejected, and is not printed
source: https://github.com/helmfile/helmfile-action/issues/281
base: [deployment, service, httproute]
env:
  HOME: '{{workspace}}'
  KUBECONFIG: |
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
          token: "{{token}}"
    contexts: [{ name: prod, context: { cluster: prod, user: deployer, namespace: shop } }]
    current-context: prod
ends: rejected cluster-unreachable
rules: [kubeconfig-unreadable]
shows: ["kubeconfig: ${{"]
hides: [current-context]
