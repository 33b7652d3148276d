scenario: route discovery finds the Service in a TraefikService that is nested inside another weighted one
source: https://github.com/traefik/traefik/issues/8661
base: [deployment-own-registry, service-numeric-target]
ends: promoted completed
rules: [traefik-empty-services]
shows:
- web-counted
---
kind: Deployment
spec:
  template:
    spec:
      containers:
      - name: web
        image: registry.example/web:1
        ports:
        - {containerPort: 8080}
---
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata: {name: web}
spec:
  routes:
  - kind: Rule
    match: Host(`shop.example`)
    services:
    - {kind: TraefikService, name: web}
---
apiVersion: traefik.io/v1alpha1
kind: TraefikService
metadata: {name: web}
spec:
  weighted:
    services:
    - {kind: TraefikService, name: web-counted, weight: 100}
---
apiVersion: traefik.io/v1alpha1
kind: TraefikService
metadata: {name: web-counted}
spec:
  weighted:
    services:
    - {name: web, port: 80, weight: 1}
