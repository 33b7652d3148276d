scenario: a release through an IngressRoute that omits the Service port is promoted
source: https://github.com/traefik/traefik/issues/8341
with:
  image: ghcr.io/acme/media-organizr:2
  deployment: media-organizr
ends: promoted completed
rules: [traefik-empty-services]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: media-organizr }
spec:
  replicas: 2
  selector: { matchLabels: { app: media-organizr } }
  template:
    metadata: { labels: { app: media-organizr } }
    spec:
      containers:
        - name: media-organizr
          image: "ghcr.io/acme/media-organizr:1"
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: media-organizr }
spec: { selector: { app: media-organizr }, ports: [{ name: http, port: 80, targetPort: 8080 }] }
---
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata: { name: organizr-dashboard }
spec:
  routes:
    - match: Host(`organizr.shop.example`)
      kind: Rule
      services: [{ name: media-organizr, kind: Service }]
