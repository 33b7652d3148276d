scenario: a kubeconfig whose certificate was line-wrapped by a terminal is rejected as unreadable
source: https://github.com/openshift/origin/issues/15939
base: [deployment, service, httproute, auto-metrics]
with:
  kubeconfig: |
    apiVersion: v1
    kind: Config
    clusters:
      - name: prod
        cluster:
          certificate-authority-data: LS0tLS1CRUdJTiBDRVJUSUZJQ0FURS0tLS0tCm1hZGUt
    dXAtY2VydGlmaWNhdGUKLS0tLS1FTkQgQ0VSVElGSUNBVEUtLS0tLQo=
          server: "{{server}}"
    users:
      - name: ci
        user: { token: "{{token}}" }
    contexts:
      - name: prod
        context: { cluster: prod, user: ci, namespace: shop }
    current-context: prod
users: httproute/web
ends: rejected cluster-unreachable
rules: [kubeconfig-unreadable]
