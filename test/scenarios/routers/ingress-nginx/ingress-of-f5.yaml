scenario: an Ingress with F5 annotations in `route` is rejected, and the error suggests a VirtualServer
source: https://github.com/nginx/kubernetes-ingress/issues/10641
base: [deployment, service, ingress]
with:
  route: nginx/web
ends: rejected route-unsupported
rules: [nginx-other-controller, router-end-of-life]
shows: [VirtualServer]
---
kind: Ingress
metadata: { annotations: { nginx.org/proxy-connect-timeout: 30s, nginx.org/client-max-body-size: 10m } }
