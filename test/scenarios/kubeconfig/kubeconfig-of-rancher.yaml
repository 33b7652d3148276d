scenario: a Rancher kubeconfig with contexts for its proxy and for each node is accepted
source: https://github.com/rancher/rancher/issues/19342
base: [deployment, service, httproute]
with:
  namespace: shop
  kubeconfig: |
    apiVersion: v1
    kind: Config
    clusters:
    - name: "prod"
      cluster:
        server: "{{server}}"
        insecure-skip-tls-verify: true
    - name: "prod-node-1"
      cluster:
        server: "https://192.0.2.11:6443"
        certificate-authority-data: "LS0tLS1CRUdJTg=="

    users:
    - name: "prod"
      user:
        token: "{{token}}"


    contexts:
    - name: "prod"
      context:
        user: "prod"
        cluster: "prod"
    - name: "prod-node-1"
      context:
        user: "prod"
        cluster: "prod-node-1"

    current-context: "prod"
users: httproute/web
ends: promoted completed
