scenario: the live one of a blue and a green Deployment, whose Service is switched by hand, is promoted
source: https://github.com/thesandlord/container-orchestration-comparisons/issues/4
with:
  image: ghcr.io/acme/web:2
  deployment: web-blue
users: httproute/web
ends: promoted completed
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web-blue }
spec:
  replicas: 2
  selector: { matchLabels: { app: web, slot: blue } }
  template:
    metadata: { labels: { app: web, slot: blue } }
    spec:
      containers: [{ name: web-blue, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web-green }
spec:
  replicas: 2
  selector: { matchLabels: { app: web, slot: green } }
  template:
    metadata: { labels: { app: web, slot: green } }
    spec:
      containers: [{ name: web-green, image: "ghcr.io/acme/web:0.9", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web, slot: blue }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: v1
kind: Service
metadata: { name: web-preview }
spec: { selector: { app: web, slot: green }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec: { parentRefs: [{ name: web }], rules: [{ backendRefs: [{ name: web, port: 80 }] }] }
