scenario: a release through an IngressRoute with a TLS `serversTransport` and health checks is promoted
source: https://github.com/traefik/traefik/issues/7693
base: [deployment, service]
ends: promoted completed
rules: [traefik-empty-services]
shows: ["ingressroute/web"]
---
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata: { name: web }
spec:
  entryPoints: [websecure]
  routes:
    - kind: Rule
      match: Host(`web.example`)
      services:
        - name: web
          port: http
          scheme: https
          serversTransport: inner
          passHostHeader: true
          healthCheck: { path: /healthz, interval: 10s }
