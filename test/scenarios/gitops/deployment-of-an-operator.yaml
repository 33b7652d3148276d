scenario: a Deployment that an operator makes of its own kind is refused with the object to change
source: https://github.com/stakater/Reloader/issues/555
with:
  image: ghcr.io/acme/web:2
  deployment: web
ends: rejected owned-by-controller
shows: ['WebApp', 'storefront']
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  annotations: { reloader.stakater.com/auto: "true" }
  ownerReferences: [{ apiVersion: apps.acme.example/v1, kind: WebApp, name: storefront, uid: 7d1f3a52-0000-4000-8000-000000000002, controller: true }]
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers:
        - name: app
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  selector: { app: web }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules:
    - backendRefs: [{ name: web, port: 80 }]
