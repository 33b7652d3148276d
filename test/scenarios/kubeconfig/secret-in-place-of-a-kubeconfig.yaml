scenario: a ServiceAccount Secret as `kubeconfig`, as azure/k8s-set-context takes it, is rejected
source: https://github.com/Azure/k8s-set-context/issues/2
base: [deployment, service, httproute]
with:
  kubeconfig: |
    apiVersion: v1
    kind: Secret
    type: kubernetes.io/service-account-token
    metadata: { name: deployer, namespace: shop }
    data: { namespace: c2hvcA==, token: bm90LWEtcmVhbC10b2tlbg== }
ends: rejected cluster-unreachable
rules: [kubeconfig-wrong-content]
shows: [Secret]
hides: [bm90LWEtcmVhbC10b2tlbg]
