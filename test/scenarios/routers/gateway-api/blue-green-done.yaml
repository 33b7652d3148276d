scenario: a release through an HTTPRoute that still has an old version at weight 0 is promoted
source: a finished blue-green switch
base: [deployment, service]
users: httproute/web
ends: promoted completed
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web-old }
spec:
  replicas: 1
  selector: { matchLabels: { app: web-old } }
  template:
    metadata: { labels: { app: web-old } }
    spec:
      containers: [{ name: web-old, image: "ghcr.io/acme/web-old:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web-old }
spec: { selector: { app: web-old }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec: { parentRefs: [{ name: web }], rules: [{ backendRefs: [{ name: web, port: 80, weight: 100 }, { name: web-old, port: 80, weight: 0 }] }] }
