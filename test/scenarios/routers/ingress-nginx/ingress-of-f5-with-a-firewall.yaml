scenario: an Ingress with only F5 App Protect annotations is not mistaken for an ingress-nginx Ingress
source: nginx/kubernetes-ingress, examples/ingress-resources/app-protect-waf/cafe-ingress.yaml
base: [deployment-own-registry, service-unnamed-port, ingress]
ends: rejected route-not-found
rules: [route-none-found]
shows: [F5]
---
kind: Ingress
metadata:
  annotations: { appprotect.f5.com/app-protect-enable: "True" }
