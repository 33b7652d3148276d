scenario: a docker-compose.yml is refused with the program that makes a manifest of it
source: https://github.com/Azure/k8s-bake/issues/17
with:
  deployment: web
  manifest: docker-compose.yml
files:
  docker-compose.yml: "version: \"3\"\nservices:\n  web:\n    image: ghcr.io/acme/web:2\n    ports: [\"80:8080\"]\n"
ends: rejected invalid-config
shows: ["kompose"]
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
