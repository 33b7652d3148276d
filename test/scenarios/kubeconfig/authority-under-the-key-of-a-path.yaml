scenario: base64 data under `certificate-authority` is rejected, and the error suggests `certificate-authority-data`
source: https://github.com/kyma-project/cli/issues/2704
base: [deployment, service, httproute, auto-metrics]
with:
  kubeconfig: |
    apiVersion: v1
    kind: Config
    clusters:
      - name: prod
        cluster:
          server: "{{server}}"
          certificate-authority: LS0tLS1CRUdJTiBDRVJUSUZJQ0FURS0tLS0tCk1JSUJtYWRlVXAKLS0tLS1FTkQgQ0VSVElGSUNBVEUtLS0tLQo=
    users:
      - { name: deployer, user: { token: "{{token}}" } }
    contexts:
      - { name: prod, context: { cluster: prod, user: deployer, namespace: shop } }
    current-context: prod
users: httproute/web
ends: rejected cluster-unreachable
rules: [api-unreachable]
shows: [certificate-authority-data]
hides: [local address of this machine, this machine can reach it]
