scenario: an old EKS kubeconfig that needs a missing aws-iam-authenticator is rejected, with a hint to run `update-kubeconfig`
source: https://github.com/actions/example-aws/pull/2
base: [deployment-own-registry, service, httproute]
with:
  namespace: shop
  kubeconfig: |
    apiVersion: v1
    kind: Config
    clusters:
    - name: aws
      cluster:
        server: '{{server}}'
        insecure-skip-tls-verify: true
    contexts:
    - name: aws
      context:
        cluster: aws
        user: aws
    current-context: aws
    users:
    - name: aws
      user:
        exec:
          apiVersion: client.authentication.k8s.io/v1alpha1
          command: aws-iam-authenticator
          args:
          - token
          - -i
          - shop
ends: rejected cluster-unreachable
rules: [api-unreachable]
shows: [aws-iam-authenticator, update-kubeconfig]
