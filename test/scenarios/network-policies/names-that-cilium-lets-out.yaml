scenario: a CiliumNetworkPolicy that limits egress to some FQDNs is copied for the canary pods
source: https://github.com/giantswarm/kube-prometheus-stack-app/pull/214
base: [deployment, service, httproute]
users: httproute/web
ends: promoted completed
shows: ['CiliumNetworkPolicy shop/web-canary']
---
apiVersion: cilium.io/v2
kind: CiliumNetworkPolicy
metadata: { name: web }
spec: { endpointSelector: { matchLabels: { app: web } }, egress: [{ toFQDNs: [{ matchName: api.stripe.com }] }, { toEndpoints: [{ matchLabels: { k8s:io.kubernetes.pod.namespace: kube-system, k8s-app: kube-dns } }] }] }
