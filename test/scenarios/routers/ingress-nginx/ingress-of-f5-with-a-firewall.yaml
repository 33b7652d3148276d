scenario: an Ingress with the annotations of F5's firewall alone is not taken for one of ingress-nginx
source: nginx/kubernetes-ingress, examples/ingress-resources/app-protect-waf/cafe-ingress.yaml
base: [deployment-own-registry, service-unnamed-port, ingress]
ends: rejected route-not-found
rules: [route-none-found]
shows: [F5]
---
kind: Ingress
metadata:
  annotations: { appprotect.f5.com/app-protect-enable: "True" }
