scenario: a release through an IngressRoute whose error pages come from the same Service over TLS is promoted
source: https://github.com/traefik/traefik/issues/13042
base: [deployment-own-registry, service]
ends: promoted completed
rules: [traefik-empty-services]
---
kind: Deployment
spec:
  template:
    spec:
      containers:
      - name: web
        image: registry.example/web:1
        ports:
        - {name: https, containerPort: 8443}
---
kind: Service
metadata:
  annotations: {traefik.ingress.kubernetes.io/service.serverstransport: shop-inner@kubernetescrd}
spec:
  ports:
  - {name: https, port: 443, targetPort: https}
---
apiVersion: traefik.io/v1alpha1
kind: Middleware
metadata: {name: pages}
spec:
  errors:
    status: [500-599]
    query: /errors/{status}.html
    service: {name: web, port: 443, serversTransport: inner}
---
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata: {name: web}
spec:
  routes:
  - kind: Rule
    match: Host(`shop.example`)
    middlewares:
    - {name: pages}
    services:
    - {name: web, port: 443, serversTransport: inner}
