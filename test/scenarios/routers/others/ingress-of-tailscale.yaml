scenario: "a Tailscale Ingress is rejected because it cannot split traffic, and the error suggests `route: replicas`"
source: https://github.com/tailscale/tailscale/issues/10910
base: [deployment, service]
users: service/web
ends: rejected route-not-found
rules: [route-none-found]
shows: ["route: replicas", tailscale]
hides: ["`nginx/web`"]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web, annotations: { tailscale.com/tags: "tag:k8s" } }
spec: { ingressClassName: tailscale, rules: [{ host: web.example.com, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] } }] }
