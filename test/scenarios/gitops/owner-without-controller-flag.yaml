scenario: a Deployment whose operator does not set the controller flag in its owner reference is refused
source: controllerutil.SetOwnerReference of controller-runtime
with:
  image: ghcr.io/acme/web:2
  deployment: web
ends: rejected owned-by-controller
shows: ['App benefits', 'until: promotion', 'allow: drift']
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  ownerReferences: [{ apiVersion: platform.example/v1, kind: App, name: benefits, uid: 7d1f3a52-0000-4000-8000-000000000003 }]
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
