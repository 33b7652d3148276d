scenario: the inputs by which k8s-deploy reaches a private cluster are refused with what the runner needs here
source: https://github.com/Azure/k8s-deploy/issues/322
with:
  image: ghcr.io/acme/web:2
  deployment: web
  private-cluster: true
  resource-group: shop-prod
  name: shop-aks
users: httproute/web
ends: rejected invalid-config
shows: [private-cluster, API server]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata:
      labels: { app: web }
    spec:
      containers:
        - name: web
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
