scenario: an AKS kubeconfig is rejected on a runner without kubelogin, and the error suggests the use-kubelogin action
source: https://github.com/Azure/k8s-deploy/issues/282
base: [deployment-own-registry, service, httproute]
with:
  namespace: shop
  kubeconfig: |
    apiVersion: v1
    kind: Config
    clusters:
    - name: aks-dev
      cluster:
        server: '{{server}}'
        insecure-skip-tls-verify: true
    contexts:
    - name: aks-dev
      context:
        cluster: aks-dev
        user: clusterUser_dev_aks-dev
    current-context: aks-dev
    users:
    - name: clusterUser_dev_aks-dev
      user:
        exec:
          apiVersion: client.authentication.k8s.io/v1beta1
          command: kubelogin
          args:
          - get-token
          - --environment
          - AzurePublicCloud
          - --server-id
          - example
          - --login
          - devicecode
          env: null
          provideClusterInfo: false
ends: rejected cluster-unreachable
rules: [api-unreachable]
shows: [use-kubelogin]
