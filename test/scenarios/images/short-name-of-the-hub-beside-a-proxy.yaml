scenario: an image of Docker Hub in its short form finds the container that has the long one
source: https://github.com/elgohr/Publish-Docker-Github-Action/issues/26
with:
  image: acme/web:20260926120000f3a91c
  deployment: web
  metrics: |
    - preset: auto
users: httproute/web
ends: promoted completed
hides: ["another repository"]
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
          image: docker.io/acme/web:20260901080000a1b2c3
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
