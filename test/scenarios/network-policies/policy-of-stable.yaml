scenario: a NetworkPolicy that selects by the app label also covers the canary pods
source: https://github.com/ahmetb/kubernetes-network-policy-recipes/issues/77
base: [deployment, service, httproute]
users: httproute/web
ends: promoted completed
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: web }
spec: { podSelector: { matchLabels: { app: web } }, policyTypes: [Ingress], ingress: [{ from: [{ namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: gateway } } }], ports: [{ port: 8080 }] }] }
