scenario: a TraefikService that mirrors is told as such at once, when no route is named
source: traefik/traefik, pkg/provider/kubernetes/crd/fixtures/with_mirroring.yml
with:
  image: registry.example/web:2
  deployment: web
ends: rejected route-not-found
shows: [spec.mirroring copies requests and splits none]
hides: [does not show that it is]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers: [{ name: web, image: "registry.example/web:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ port: 80, targetPort: http }] }
---
apiVersion: traefik.io/v1alpha1
kind: TraefikService
metadata: { name: web }
spec:
  mirroring: { name: web, port: 80, mirrors: [{ name: shadow, port: 80, percent: 10 }] }
