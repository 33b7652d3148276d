scenario: a bad tag finds the container that is pinned by a digest, and goes back
source: https://github.com/fluxcd/flux/issues/3080
with:
  image: quay.io/acme/web:2-bad50
  deployment: web
  metrics: |
    - preset: auto
users: httproute/web
ends: rolled-back metric-failed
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
      containers:
        - name: web
          image: quay.io/acme/web@sha256:0d150d150d150d150d150d150d150d150d150d150d150d150d150d150d150d15
          ports: [{ name: http, containerPort: 8080 }]
        - { name: proxy, image: "registry.example/proxy:7" }
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec: { parentRefs: [{ name: web }], rules: [{ backendRefs: [{ name: web, port: 80 }] }] }
