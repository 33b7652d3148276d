scenario: a Deployment that was scaled down for the night says by whom
source: https://github.com/hjacobs/kube-downscaler/issues/87
with:
  image: ghcr.io/acme/web:2
  deployment: web
ends: rejected stable-not-healthy
shows: ['downscaler']
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web, annotations: { downscaler/uptime: "Mon-Fri 07:00-19:00 Europe/Berlin", downscaler/original-replicas: "2" } }
spec:
  replicas: 0
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers: [{ name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }]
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
