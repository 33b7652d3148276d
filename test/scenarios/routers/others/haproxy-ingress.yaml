scenario: "an Ingress of class `haproxy` is rejected, and the error suggests `route: replicas`"
source: https://github.com/argoproj/argo-rollouts/issues/1106
base: [deployment, service, ingress]
ends: rejected route-not-found
rules: [route-none-found]
shows: [class haproxy, "route: replicas"]
---
kind: Ingress
spec:
  ingressClassName: haproxy
