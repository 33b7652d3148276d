scenario: a kubeconfig built from unset secrets is rejected, and the error names the empty `server`
source: https://github.com/Azure/setup-kubectl/issues/1
base: [deployment, service, httproute]
with:
  kubeconfig: |
    apiVersion: v1
    clusters:
    - cluster:
        certificate-authority-data: 
        server: 
      name: kubernetes
    contexts:
    - context:
        cluster: kubernetes
        user: kubernetes-admin
      name: kubernetes-admin@kubernetes
    current-context: kubernetes-admin@kubernetes
    kind: Config
    users:
    - name: kubernetes-admin
      user:
        client-certificate-data: 
        client-key-data: 
ends: rejected cluster-unreachable
rules: [kubeconfig-server]
shows: [server, secret]
