scenario: a database's NetworkPolicy that allows only the app also allows the canary pods
source: https://github.com/ahmetb/kubernetes-network-policy-recipes/blob/master/02-limit-traffic-to-an-application.md
base: [deployment, service, httproute]
ends: promoted completed
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: postgres }
spec: { podSelector: { matchLabels: { app: postgres } }, ingress: [{ from: [{ podSelector: { matchLabels: { app: web } } }], ports: [{ port: 5432 }] }] }
